using KvStore.Backup;
using KvStore.Backup.Archive;
using KvStore.Backup.Storage;
using KvStore.Client;
using KvStore.History;
using KvStore.Hosting;
using KvStore.Hosting.Backups;
using KvStore.Hosting.Startup;
using KvStore.Hosting.Web.Access;
using Microsoft.Extensions.Time.Testing;

namespace KvStore.Host.Tests.Archive;

/// <summary>Archives a real node. Each write adds a key, so the number of keys identifies a moment.</summary>
public sealed partial class ArchiveTests : IAsyncLifetime, IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-archive-").FullName;
    private readonly FakeTimeProvider _time = new();
    private readonly MemoryStore _store = new();
    private NodeLife _node = null!;
    private StoreConnection _connection = null!;
    private NodeHistory _history = null!;
    private int _keys;

    public async Task InitializeAsync()
    {
        var hocon = $"{EngineSettings.Chosen}\nakka.loglevel = ERROR\nkv.log.segment = 1m";
        _node = await NodeLife.StartAsync(EmbeddedPlan.Of(new() { DataFolder = _folder, Hocon = hocon }));
        var endpoints = _node.Store.Endpoints;
        await Eventually.Holds(() =>
            endpoints.Status is { IsLoading: false, Leader.IsSelf: true });
        var local = new System.Net.IPEndPoint(System.Net.IPAddress.Loopback, 0);
        _connection = new(endpoints.Local!.Connect(local, local, null), TimeProvider.System, int.MaxValue, default);
        _history = new("n1", async (command, _) => (await _connection.SendAsync([[.. command]]))[0]);
    }

    public async Task DisposeAsync()
    {
        await _connection.DisposeAsync();
        await _node.StopAsync();
        Directory.Delete(_folder, recursive: true);
    }

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task Every_moment_is_restored_after_lost_requests_takeovers_and_two_uploaders_at_once()
    {
        var (random, moments) = (new Random(81), new List<long>());
        ArchiveUploader[] uploaders = [Uploader(), Uploader()];
        await uploaders[0].UploadAsync(_history, default);
        _store.Fails = () => random.Next(8) == 0;
        for (var step = 0; step < 16; step++)
        {
            moments.Add(await WriteAsync(random.Next(200_000), saves: step % 4 == 1));
            var uploader = uploaders[random.Next(2)];
            if (random.Next(3) == 0)
                await uploader.StandByAsync(default);
            (await Record.ExceptionAsync(() => uploader.UploadAsync(_history, default)))?.ShouldBeOfType<IOException>();
        }
        _store.Fails = static () => false;
        var last = Uploader();
        await last.UploadAsync(_history, default);

        last.Coverage.Gaps.ShouldBeEmpty();
        foreach (var (index, moment) in moments.Index())
            (await KeysAtAsync(moment)).ShouldBe(index + 1);
    }

    [Fact]
    public async Task An_outage_that_outlasts_the_history_is_a_gap_that_every_node_reports()
    {
        var (uploader, follower, before) = (Uploader(), Uploader(), await WriteAsync());
        await uploader.UploadAsync(_history, default);
        var lost = await WriteAsync();
        await WriteAsync();
        await _history.PurgeAsync(default);
        var after = await WriteAsync();
        await uploader.UploadAsync(_history, default);
        await follower.StandByAsync(default);

        var gap = uploader.Coverage.Gaps.ShouldHaveSingleItem();
        lost.ShouldBeInRange(gap.FromMs, gap.ToMs);
        follower.Coverage.Gaps.ShouldBe([gap]);
        (await KeysAtAsync(before), await KeysAtAsync(after)).ShouldBe((1, 4));
        await Should.ThrowAsync<BackupException>(() => KeysAtAsync(lost));
    }

    [Fact]
    public async Task Pruning_keeps_the_snapshot_of_the_oldest_kept_moment_and_all_foreign_files()
    {
        var old = await WriteAsync();
        await Uploader(cluster: 2).UploadAsync(_history, default);
        _store.Objects["0000000000000001/g1/n1-1/log.1.0.txt"] = [];
        var foreign = _store.Objects.Keys.ToList();
        // This cancels the margin, so only the present is kept.
        var uploader = Uploader(keepMinutes: -1);
        await Uploader().UploadAsync(_history, default);
        for (var round = 0; round < 4; round++, _time.Advance(TimeSpan.FromHours(1)))
        {
            await WriteAsync(bytes: 700_000, saves: round < 3);
            await uploader.UploadAsync(_history, default);
        }

        (await Should.ThrowAsync<BackupException>(() => KeysAtAsync(old))).Message.ShouldContain("several clusters");
        foreign.TrueForAll(_store.Objects.Remove).ShouldBeTrue();
        _store.Objects.Keys.Count(static key => key.Contains("/snapshot.", StringComparison.Ordinal)).ShouldBe(1);
        _store.Objects.Keys.ShouldNotContain(static key => key.Contains("/log.1.", StringComparison.Ordinal));
        (await KeysAtAsync(uploader.Coverage.EndMs!.Value)).ShouldBe(5);
    }

    [Fact]
    public async Task Small_pieces_are_merged_under_a_reader_and_a_lost_piece_is_an_error()
    {
        var (uploader, first) = (Uploader(), await WriteAsync());
        await uploader.UploadAsync(_history, default);
        var (opened, last) = (await ArchiveHistory.OpenAsync(_store, default), first);
        while (_keys < 70)
        {
            last = await WriteAsync();
            await uploader.UploadAsync(_history, default);
        }

        _store.Objects.Count.ShouldBeLessThan(12);
        (await KeysAtAsync(first, opened), await KeysAtAsync(last)).ShouldBe((1, 70));
        _store.Objects.Remove(_store.Objects.Keys.Last());
        (await Should.ThrowAsync<BackupException>(() => KeysAtAsync(last))).Message.ShouldContain("lacks the part");
    }

    [Fact]
    public async Task A_node_reports_an_unusable_folder_and_then_catches_up()
    {
        var (folder, store) = (Path.Combine(_folder, "archive"), _node.Store);
        await using var schedule = new ArchiveSchedule(
            new() { Folder = folder }, store.Endpoints, store.System.Log, _time);
        schedule.Start();
        await File.WriteAllTextAsync(folder, "in the way");
        var moment = await WriteAsync();
        await schedule.StepAsync(default);
        store.Endpoints.Archive().LastError.ShouldContain(folder);
        (await _connection.AskAsync("INFO", "doctor")).ToString().ShouldContain("archiving fails");

        File.Delete(folder);
        await schedule.StepAsync(default);

        store.Endpoints.Archive().LastError.ShouldBeEmpty();
        using var archive = ObjectStore.Open(folder);
        (await KeysAtAsync(moment, await ArchiveHistory.OpenAsync(archive, default))).ShouldBe(1);
    }

    [Theory]
    [InlineData("/log.", false)]
    [InlineData("/log.", true)]
    [InlineData("/snapshot.", true)]
    public async Task A_deleted_piece_is_reported_and_replaced_by_a_new_chain(string kind, bool isLast)
    {
        var (uploader, moments) = (Uploader(), new List<long>());
        for (var round = 0; round < 4; round++, _time.Advance(TimeSpan.FromHours(1)))
        {
            moments.Add(await WriteAsync(saves: round == 2));
            await uploader.UploadAsync(_history, default);
        }
        var pieces = _store.Objects.Keys.Where(key => key.Contains(kind, StringComparison.Ordinal)).ToList();
        _store.Objects.Remove(isLast ? pieces[^1] : pieces[0]);

        var error = await Should.ThrowAsync<IOException>(() => uploader.UploadAsync(_history, default));
        error.Message.ShouldContain("objects were removed");
        await uploader.UploadAsync(_history, default);

        foreach (var (index, moment) in moments.Index())
            (await KeysAtAsync(moment)).ShouldBe(index + 1);
    }

    [Theory]
    [InlineData(60, 1)]
    [InlineData(-1, 0)]
    public async Task A_gap_is_reported_while_it_reaches_into_the_kept_time(int keepMinutes, int gaps)
    {
        foreach (var key in (string[])["marks/old-1/start.1.0.1", "marks/old-1/end.2.1.1", "old-1/log.1.0.1"])
            _store.Objects[$"0000000000000001/g1/{key}"] = [];
        var (uploader, follower, moment) = (Uploader(keepMinutes: keepMinutes), Uploader(), await WriteAsync());
        for (var round = 0; round < 2; round++, _time.Advance(TimeSpan.FromHours(1)))
            await uploader.UploadAsync(_history, default);
        await follower.StandByAsync(default);

        (uploader.Coverage.Gaps.Count, follower.Coverage.Gaps.Count).ShouldBe((gaps, gaps));
        _store.Objects.Keys.Count(static key => key.Contains("/old-1/", StringComparison.Ordinal)).ShouldBe(gaps);
        (await KeysAtAsync(moment)).ShouldBe(1);
    }

    private ArchiveUploader Uploader(ulong cluster = 1, int keepMinutes = 60) =>
        new(
            _store, new(cluster, "g1", "n1"), new(_node.Store.Endpoints.DataFolder!),
            TimeSpan.FromMinutes(keepMinutes), _time);

    // Returns a moment after this write and before the next.
    private async Task<long> WriteAsync(int bytes = 1, bool saves = false)
    {
        await _connection.AskAsync((KvValue[])["SET", $"k{++_keys}", new string('v', bytes)]);
        if (saves)
            await _connection.AskAsync("SAVE");
        var momentMs = (await _connection.AskAsync("TIME")).Items.Select(static part => part.ToString())
            .Select(long.Parse).Aggregate(static (seconds, micros) => (seconds * 1000) + (micros / 1000));
        while (!(_history.CompleteUntilMs > momentMs))
            await _history.ListAsync(default);
        return momentMs;
    }

    private async Task<long> KeysAtAsync(long momentMs, IReadOnlyList<IHistorySource>? sources = null) =>
        await MomentBackup.WriteAsync(
            sources ?? await ArchiveHistory.OpenAsync(_store, default),
            DateTimeOffset.FromUnixTimeMilliseconds(momentMs),
            Path.Combine(_folder, Path.GetRandomFileName()));
}
