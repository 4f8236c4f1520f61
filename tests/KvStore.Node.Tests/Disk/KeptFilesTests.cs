using KvStore.Backup;
using KvStore.Client;
using KvStore.Core.Log;
using KvStore.Core.Log.Reading;
using KvStore.Core.Replication.LogItems;
using KvStore.History;
using KvStore.Node.Disk;

namespace KvStore.Node.Tests.Disk;

/// <summary>KVHISTORY and the sources of history, on a real folder.</summary>
public sealed class KeptFilesTests : NodeSpec
{
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-kept-").FullName;

    protected override void AfterAll()
    {
        base.AfterAll();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Another_node_relays_the_bytes_of_kept_and_current_files()
    {
        await using var node = await StartAsync("kv.node.name = keeper");
        await using var relay = await StartNodeAsync("kv.node.name = relay", join: node);
        await AwaitVotersAsync(node, relay);
        await node.TalkAsync("SET key secret\nSAVE\nFLUSHALL\nSAVE\n");
        await using var client = new KvClient($"{relay.Node.Endpoints.Gateway}");
        var sources = await NodeHistory.OfClusterAsync(
            async (command, _) => await client.ExecuteAsync([.. command.Select(static word => (KvValue)word)]),
            reach: null,
            CancellationToken.None);
        var source = sources.Single(static source => source.Name == "keeper");

        var files = await source.ListAsync(CancellationToken.None);

        files.Select(static file => file.Name)
            .ShouldBe([LogFormat.SegmentName(1), LogFormat.SnapshotName(1), LogFormat.SnapshotName(2)]);
        foreach (var file in files)
            (await ReadAsync(source, file)).ShouldBe(await ReadAsync(new FolderHistory(_folder), file));
        (await relay.TalkAsync("KVHISTORY FILES\n")).ShouldContain("kv.durability is off");
    }

    [Fact]
    public async Task Other_files_and_other_users_are_refused()
    {
        await using var node = await StartAsync();
        foreach (var name in (string[])["identity", "history", LogFormat.SegmentName(2), LogFormat.SnapshotName(9)])
            (await node.TalkAsync($"KVHISTORY READ {name} 0 10\n")).ShouldContain("NOFILE");
        await node.TalkAsync("ACL SETUSER some on nopass ~a* +@all\nACL SETUSER app on nopass ~* +@all -@admin\n");
        foreach (var command in (string[])["FILES", $"READ {LogFormat.SegmentName(1)} 0 10", "PURGE"])
        {
            (await node.TalkAsync($"AUTH some x\nKVHISTORY {command}\n")).ShouldContain("NOPERM");
            (await node.TalkAsync($"AUTH app x\nKVHISTORY {command}\n")).ShouldContain("NOPERM");
        }
    }

    [Theory]
    [InlineData("DEL key list")]
    [InlineData("FLUSHALL")]
    public async Task A_purge_removes_deleted_values_from_every_file(string deletion)
    {
        await using var node = await StartAsync();
        await node.TalkAsync($"SET key secret\nRPUSH list secret\nSAVE\n{deletion}\nSAVE\n");
        // SAVE replies before the replaced files have moved, and a listing only afterwards.
        await node.TalkAsync("KVHISTORY FILES\n");
        CountFilesWithSecret().ShouldBe(2);

        (await node.TalkAsync("KVHISTORY PURGE\n")).ShouldBe("OK\n");

        CountFilesWithSecret().ShouldBe(0);
    }

    [Fact]
    public async Task Turning_history_off_purges_it()
    {
        await using (var before = await StartAsync())
            await before.TalkAsync("MSET key secret other 1\nSAVE\nDEL key\nSAVE\n");

        await using var node = await StartAsync("kv.history.retention = 0s", isOn: false);

        await AwaitAssertAsync(() => CountFilesWithSecret().ShouldBe(0));
        (await node.TalkAsync("GET other\nKVHISTORY FILES\n")).ShouldMatch("^1\n.*retention is 0");
    }

    [Theory]
    [InlineData("*.kvs")]
    [InlineData("*1.kvl")]
    public async Task The_repair_of_a_damaged_file_keeps_the_history_before_the_damage(string pattern)
    {
        await using var node = await StartAsync("kv.log.scrub-interval = 1s");
        await node.TalkAsync("SET key 1\n");
        await node.TalkAsync("FLUSHALL\nSAVE\nSET saved marked\nSAVE\nSET logged later\nKVHISTORY FILES\n");
        var (source, path) = (new FolderHistory(_folder), Directory.GetFiles(_folder, pattern).Single());
        var flush = (await Timeline.ReadAsync([source])).Flushes.ShouldHaveSingleItem();
        using (var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite))
        {
            var bytes = new byte[64 * 1024];
            await RandomAccess.ReadAsync(file, bytes, 0);
            var offset = Math.Max(bytes.AsSpan().IndexOf("marked"u8), bytes.AsSpan().IndexOf("later"u8));
            await RandomAccess.WriteAsync(file, "damage"u8.ToArray(), offset);
        }

        await AwaitReplyContainingAsync(node, "INFO persistence\n", "scrub_findings:1");
        await AwaitReplyContainingAsync(node, "INFO persistence\n", "scrub_damaged:0");
        await node.TalkAsync("KVHISTORY FILES\n");

        (await MomentBackup.WriteAsync([source], flush.At, Path.Combine(_folder, "moment.kvb"))).ShouldBe(1);
        var kept = Directory.GetFiles(Path.Combine(_folder, LogFormat.HistoryFolder)).Select(Path.GetFileName);
        kept.Contains(LogFormat.SnapshotName(2), StringComparer.Ordinal).ShouldBe(pattern != "*.kvs");
    }

    [Fact]
    public async Task The_doctor_reports_a_history_that_its_size_limit_has_shortened_until_it_is_purged()
    {
        await using var node = await StartAsync("kv.history.max-size = 1");
        await node.TalkAsync("SET key 1\nKVHISTORY PURGE\n");
        (await node.TalkAsync("INFO doctor\n")).ShouldNotContain("the history reaches back");

        await node.TalkAsync("SAVE\n");

        await AwaitReplyContainingAsync(node, "INFO persistence\n", "history_shortened_by:size");
        (await node.TalkAsync("INFO doctor\n")).ShouldMatch(@"the history reaches back \d+ s of 3600 s.*size limit");
        (await node.TalkAsync("KVHISTORY PURGE\nINFO doctor\n")).ShouldNotContain("the history reaches back");
    }

    [Fact]
    public async Task A_flush_has_a_later_marker_than_the_write_before_it()
    {
        await using (var node = await StartAsync(""))
        {
            await node.TalkAsync("SET key 1\n");
            for (var i = 0; i < 20; i++)
                await node.TalkAsync("FLUSHALL\n");
        }
        using var disk = new FileDisk(_folder);
        using var recovery = new Recovery(disk, new(1));
        var writes = new WriteTimes();
        recovery.Step(int.MaxValue, writes).ShouldBeTrue();

        writes.Times.Distinct().Count(static time => time > 0).ShouldBe(21);
    }

    [Theory]
    [InlineData("FLUSHALL")]
    [InlineData("FLUSHDB")]
    public async Task Each_flush_of_a_pipeline_has_a_moment_with_the_writes_before_it(string flush)
    {
        await using var node = await StartAsync();
        int[] counts = [.. Enumerable.Range(1, 12)];
        var writes = counts.Select(n => string.Concat(counts[..n].Select(static key => $"SET {key} v\n")));
        await node.TalkAsync(string.Concat(writes.Select(some => $"{some}{flush}\n")) + "KVHISTORY FILES\n");

        var source = new FolderHistory(_folder);
        List<long> keys = [];
        foreach (var listed in (await Timeline.ReadAsync([source])).Flushes)
            keys.Add(await MomentBackup.WriteAsync([source], listed.At, Path.Combine(_folder, $"{keys.Count}.kvb")));

        keys.ShouldBe(counts.Select(static n => (long)n));
    }

    private static async Task<byte[]> ReadAsync(IHistorySource source, HistoryFile file)
    {
        var bytes = new byte[file.Length];
        (await source.ReadAsync(file.Name, 0, bytes, CancellationToken.None)).ShouldBe(bytes.Length);
        return bytes;
    }

    private int CountFilesWithSecret() => Directory.GetFiles(_folder, "*.kv*", SearchOption.AllDirectories)
        .Count(static path => File.ReadAllBytes(path).AsSpan().IndexOf("secret"u8) >= 0);

    private async Task<NodeFixture> StartAsync(string settings = "", bool isOn = true)
    {
        var disk = new FileDisk(_folder);
        var node = await StartNodeAsync(
            $"kv.durability = on, kv.data-folder = \"{_folder}\"\n{settings}",
            disk: (disk, disk.Identify(new(1)).Replica));
        await AwaitReplyContainingAsync(node, "INFO persistence\n", isOn ? "history_enabled:1" : "history_enabled:0");
        return node;
    }

    private sealed class WriteTimes : LogItemSink
    {
        private long _markedMs;

        public List<long> Times { get; } = [];

        public override void Apply(LogItem item)
        {
            if (item is TimeItem time)
                _markedMs = time.UnixMs;
            else if (item is MutationsItem)
                Times.Add(_markedMs);
        }
    }
}
