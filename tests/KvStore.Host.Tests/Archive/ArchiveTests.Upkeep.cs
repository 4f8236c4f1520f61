using KvStore.Backup;
using KvStore.Backup.Archive;
using KvStore.Backup.Storage;
using KvStore.Backup.Undo;
using KvStore.Hosting.Backups;
using KvStore.Hosting.Web.Access;

namespace KvStore.Host.Tests.Archive;

/// <content>Damaged files, purges on the uploading node, and the proof of an archive.</content>
public sealed partial class ArchiveTests
{
    private string ArchiveFolder => Path.Combine(_folder, "archive");

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_damaged_snapshot_is_reported_and_replaced_and_no_moment_is_lost(bool isTakenOver)
    {
        await using var first = Schedule();
        await WriteAsync();
        await first.StepAsync(default);
        await WriteAsync(bytes: 700_000, saves: true);
        if (isTakenOver)
            await first.StepAsync(default);
        Damage("*.kvs");
        var moment = await WriteAsync();
        await using var second = isTakenOver ? Schedule() : null;
        var schedule = second ?? first;

        await schedule.StepAsync(default);
        _node.Store.Endpoints.Archive().LastError.ShouldContain("snapshot-000000000001.kvs is damaged");
        await UntilReplacedAsync();
        await WriteAsync();
        await schedule.StepAsync(default);

        (_node.Store.Endpoints.Archive().LastError, _node.Store.Endpoints.Archive().Gaps).ShouldBe(("", 0));
        (await ArchivedKeysAsync(moment), await ArchivedKeysAsync(null)).ShouldBe((3, 4));
    }

    [Fact]
    public async Task A_damaged_log_is_archived_up_to_the_damage_and_leaves_a_reported_gap()
    {
        await using var schedule = Schedule();
        await schedule.StepAsync(default);
        var before = await WriteAsync();
        await WriteAsync();
        var lost = await WriteAsync(bytes: 1000);
        Damage("*1.kvl");

        await schedule.StepAsync(default);
        _node.Store.Endpoints.Archive().LastError.ShouldContain("log-000000000001.kvl is damaged");
        await UntilReplacedAsync();
        await WriteAsync();
        await schedule.StepAsync(default);

        (_node.Store.Endpoints.Archive().LastError, _node.Store.Endpoints.Archive().Gaps).ShouldBe(("", 1));
        (await ArchivedKeysAsync(before), await ArchivedKeysAsync(null)).ShouldBe((1, 4));
        await Should.ThrowAsync<BackupException>(() => ArchivedKeysAsync(lost));
    }

    [Fact]
    public async Task Damage_to_a_part_of_the_log_that_is_archived_does_not_spread_when_its_pieces_are_merged()
    {
        var (uploader, last) = (Uploader(), await WriteAsync(bytes: 1000));
        await uploader.UploadAsync(_history, default);
        Damage("*1.kvl");
        while (_keys < 70)
        {
            last = await WriteAsync();
            await uploader.UploadAsync(_history, default);
        }

        (await KeysAtAsync(last)).ShouldBe(70);
    }

    [Fact]
    public async Task A_purge_waits_until_the_archive_has_the_files_that_it_deletes()
    {
        await using var schedule = Schedule();
        await schedule.StepAsync(default);
        var moment = await WriteAsync();
        var local = new System.Net.IPEndPoint(System.Net.IPAddress.Loopback, 0);
        await using var other = new StoreConnection(
            _node.Store.Endpoints.Local!.Connect(local, local, null), TimeProvider.System, int.MaxValue, default);

        var purge = other.AskAsync("KVHISTORY", "PURGE");
        await UntilAsync("snapshots_published:1");
        await schedule.StepAsync(default);
        await purge;
        await WriteAsync();
        await schedule.StepAsync(default);

        (_node.Store.Endpoints.Archive().Gaps, await ArchivedKeysAsync(moment)).ShouldBe((0, 1));
        Directory.GetFiles(_node.Store.Endpoints.DataFolder!, "*1.kvl", SearchOption.AllDirectories)
            .ShouldBeEmpty();
    }

    [Fact]
    public async Task The_proof_of_an_archive_names_each_damaged_or_lost_piece_and_a_gap()
    {
        var uploader = Uploader();
        for (var round = 0; round < 3; round++)
        {
            await WriteAsync(saves: round < 2);
            await uploader.UploadAsync(_history, default);
        }
        var proof = await ProveAsync();
        (proof.Keys, proof.Faults.Count).ShouldBe((3, 0));

        foreach (var (key, bytes) in _store.Objects.Where(static found => found.Value.Length > 0).ToList())
        {
            bytes[^1] ^= 1;
            (await ProveAsync()).Faults.ShouldContain(fault => fault.Contains("is damaged", StringComparison.Ordinal));
            bytes[^1] ^= 1;
            _store.Objects.Remove(key);
            (await ProveAsync()).Faults.ShouldNotBeEmpty(key);
            _store.Objects[key] = bytes;
        }
        await WriteAsync();
        await _history.PurgeAsync(default);
        await WriteAsync();
        await uploader.UploadAsync(_history, default);
        (await ProveAsync()).Faults.ShouldHaveSingleItem().ShouldContain("has a gap from");

        async Task<HistoryProof> ProveAsync() =>
            await HistoryProof.RunAsync(await ArchiveHistory.OpenAsync(_store, default), [_store], null, default);
    }

    private ArchiveSchedule Schedule()
    {
        var schedule = new ArchiveSchedule(
            new() { Folder = ArchiveFolder }, _node.Store.Endpoints, _node.Store.System.Log, _time);
        schedule.Start();
        return schedule;
    }

    // Changes a byte of a long value.
    private void Damage(string pattern)
    {
        var path = Directory.GetFiles(_node.Store.Endpoints.DataFolder!, pattern).Single();
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        var bytes = new byte[RandomAccess.GetLength(file)];
        RandomAccess.Read(file, bytes, 0);
        RandomAccess.Write(file, "w"u8, bytes.AsSpan().IndexOf("vvvvvvvv"u8));
    }

    private Task UntilReplacedAsync() => UntilAsync("scrub_findings:1\r\nscrub_damaged:0");

    private Task UntilAsync(string info) => Eventually.AreTrueAsync(
        async () =>
            (await _connection.AskAsync("INFO", "persistence")).ToString().Contains(info, StringComparison.Ordinal),
        () => $"INFO lacks {info}");

    // A null moment is the latest.
    private async Task<long> ArchivedKeysAsync(long? momentMs)
    {
        using var archive = ObjectStore.Open(ArchiveFolder);
        using var copy = new MomentCopy(new([]), static _ => { });
        DateTimeOffset? moment = momentMs is { } ms ? DateTimeOffset.FromUnixTimeMilliseconds(ms) : null;
        await copy.ReadAsync(await ArchiveHistory.OpenAsync(archive, default), moment, output: null, default);
        copy.Warnings.ShouldBeEmpty();
        return copy.Plan.Keys;
    }
}
