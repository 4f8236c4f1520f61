using KvStore.EndToEnd.Tests.Processes;
using Xunit.Abstractions;

namespace KvStore.EndToEnd.Tests.Durability;

/// <summary>
/// No space: writes are refused, reads go on, nothing acknowledged is lost, and with space all is as before.
/// </summary>
[Trait("Category", "Slow")]
public sealed class FullDiskTests(ITestOutputHelper output)
{
    private const int Megabyte = 1 << 20;
    private const int ValueBytes = 4_000;

    private static readonly string[] Settings = ["--set", "kv.log.segment=1m"];

    [MountTheory]
    [InlineData("interval")]
    [InlineData("always")]
    public async Task A_full_disk_refuses_writes_with_one_clear_error_until_there_is_space_and_loses_nothing(string fsync)
    {
        string[] settings = [.. Settings, "--set", $"kv.log.fsync={fsync}"];
        await using var mount = await MountedFolder.CreateAsync("size=48m");
        var (first, second) = (await BallastAsync(mount, "first", 16), await BallastAsync(mount, "second", 16));
        var node = await NodeUnderTest.StartAsync("n1", dataFolder: mount.Path, more: settings);
        try
        {
            await node.WaitUntilReadyAsync(1);
            using var before = await FillAsync(node, "before");
            // Under always no client may see what was executed and found no space; where there is such a write reads
            // are refused with it.
            await ShouldRefuseAsync(node, andAnswerReads: fsync != "always");
            if (fsync != "always")
                await before.CheckAsync(node);

            File.Delete(first);
            await UntilWritableAsync(node);
            await node.WaitForLineAsync(
                static l => l.Contains("the log can be written again", StringComparison.Ordinal));
            using var after = await FillAsync(node, "after");
            after.Acknowledged.ShouldBeGreaterThan(0);
            await ShouldRefuseAsync(node, andAnswerReads: fsync != "always");

            // The start reads what is there; to write it needs a new segment, for which there is no space.
            await node.KillAsync();
            await node.DisposeAsync();
            var rest = FillWithBallast(mount.Path);
            node = await NodeUnderTest.StartAsync("n1", dataFolder: mount.Path, more: settings);
            await node.WaitUntilReadyAsync(1);
            await before.CheckAsync(node);
            await after.CheckAsync(node);
            await ShouldRefuseAsync(node);

            File.Delete(second);
            File.Delete(rest);
            await UntilWritableAsync(node);
            await node.KillAsync();
            await node.DisposeAsync();
            node = await NodeUnderTest.StartAsync("n1", dataFolder: mount.Path, more: settings);
            await node.WaitUntilReadyAsync(1);
            (await node.AskAsync("GET space")).ShouldBe("made");
            await before.CheckAsync(node);
            await after.CheckAsync(node);
            await node.ShouldBeIdenticalAsync();
        }
        finally
        {
            // Before the file system goes, the node must, since it has files open on it.
            await node.DisposeAsync();
        }
    }

    [MountFact]
    public async Task A_cache_with_cold_values_stays_within_its_disk_at_full_speed()
    {
        await using var mount = await MountedFolder.CreateAsync("size=48m");
        await using var node = await NodeUnderTest.StartAsync("n1", dataFolder: mount.Path, more:
            ["--set", "kv.limits.values-in-memory=1m", "--set", "kv.limits.eviction=allkeys-lru"]);
        await node.WaitUntilReadyAsync(1);
        var value = new string('x', 8_000);

        foreach (var keys in Enumerable.Range(0, 15_000).Chunk(1_000))
            (await IsTakenAsync(node, [.. keys.Select(i => $"SET key:{i} {value}")])).ShouldBeTrue(node.Output);

        (await node.AskAsync("DBSIZE")).ShouldMatch(@"^1[89]\d\d$");
        (await node.TalkAsync("INFO\n")).ShouldMatch("(?s)log_failed_writes:0.*snapshots_failed:0");
    }

    [MountFact]
    public async Task History_is_deleted_before_a_snapshot_or_a_write_fails()
    {
        await using var mount = await MountedFolder.CreateAsync("size=48m");
        await using var node = await NodeUnderTest.StartAsync("n1", dataFolder: mount.Path, more: Settings);
        await node.WaitUntilReadyAsync(1);
        await Eventually.AreTrueAsync(
            async () => (await node.TalkAsync("INFO\n")).Contains("history_enabled:1", StringComparison.Ordinal),
            () => node.Output);
        var writes = Enumerable.Repeat($"SET key {new string('x', 60_000)}", 50).ToArray();
        foreach (var commands in (string[][])[["SAVE"], writes])
        {
            await node.AskAllAsync([.. writes, .. writes, .. writes, "SAVE"]);
            await node.TalkAsync("KVHISTORY FILES\n");
            (await node.TalkAsync("INFO\n")).ShouldMatch(@"history_bytes:\d{7}");
            var ballast = FillWithBallast(mount.Path);

            (await node.AskAllAsync(commands)).ShouldAllBe(static reply => reply == "OK");

            File.Delete(ballast);
        }
        (await node.TalkAsync("INFO\n")).ShouldMatch("(?s)log_failed_writes:0.*snapshots_failed:0");
    }

    [MountFact]
    public async Task A_small_disk_holds_what_is_overwritten_all_day_and_after_it_was_full_the_log_makes_its_own_room()
    {
        await using var mount = await MountedFolder.CreateAsync("size=64m");
        await using var node = await NodeUnderTest.StartAsync("n1", dataFolder: mount.Path);
        await node.WaitUntilReadyAsync(1);
        // The same 8 MB, again and again: many times what the disk holds.
        var value = new string('x', 8_000);
        string[] round = [.. Enumerable.Range(0, 1_000).Select(i => $"SET key:{i} {value}")];
        for (var i = 0; i < 20; i++)
            (await IsTakenAsync(node, round)).ShouldBeTrue(node.Output);

        for (var i = 0; i < 2; i++)
        {
            // Again and again: a snapshot that was just published gives the log before it back.
            List<string> ballast = [];
            await Eventually.AreTrueAsync(
                async () =>
                {
                    ballast.Add(FillWithBallast(mount.Path));
                    return !await IsTakenAsync(node, round);
                },
                () => $"writes are taken though the disk is full:\n{node.Output}");
            ballast.ForEach(File.Delete);
            // All of a round: its writes alone are as much as was free.
            var took = await Eventually.AreTrueAsync(
                () => IsTakenAsync(node, round),
                () => $"the log stays blocked though there is space:\n{node.Output}");
            output.WriteLine($"8 MB were taken {took.TotalSeconds:F1} s after there was space");
        }
    }

    [MountFact]
    public async Task Space_that_comes_back_in_pieces_is_kept_for_the_snapshot_whatever_clients_and_peers_write()
    {
        await using var mount = await MountedFolder.CreateAsync("size=96m");
        await using var majority = await ClusterUnderTest.StartAsync(2);
        var peer = majority.Nodes[0];
        await using var node =
            await NodeUnderTest.StartAsync("n3", seeds: [peer.Remoting], dataFolder: mount.Path, more: Settings);
        await node.WaitUntilReadyAsync(3);
        await peer.WaitUntilReadyAsync(3);
        string[] round = [.. Enumerable.Range(0, 1_000).Select(static i => $"SET key:{i} {new string('x', 8_000)}")];
        for (var i = 0; i < 2; i++)
            (await IsTakenAsync(node, round)).ShouldBeTrue(node.Output);
        var (first, second) = (await BallastAsync(mount, "first", 6), await BallastAsync(mount, "second", 6));
        // It would see the space dwindle, and take a snapshot in time.
        node.Pause();
        FillWithBallast(mount.Path);
        node.Resume();

        // Too little for a snapshot of 8 MB, and so is the second piece alone.
        File.Delete(first);
        await Eventually.AreTrueAsync(async () => !await IsTakenAsync(node, round), () => node.Output);
        (await IsTakenAsync(peer, [.. round[..700], "SET last 1"])).ShouldBeTrue();
        await Eventually.AreTrueAsync(async () => await node.AskAsync("GET last") == "1", () => node.Output);
        File.Delete(second);

        await Eventually.AreTrueAsync(
            () => IsTakenAsync(node, round), () => $"blocked with {DescribeDisk(node.DataFolder)}:\n{node.Output}");
        await node.ShouldBeIdenticalAsync(3);
    }

    [MountFact]
    public async Task A_member_whose_disk_is_full_answers_reads_with_what_its_peers_write_and_catches_up_when_there_is_space()
    {
        // Up to 8 MB of data in the end, for which a node needs two snapshots and the log between them.
        await using var mount = await MountedFolder.CreateAsync("size=64m");
        var ballast = await BallastAsync(mount, "ballast", megabytes: 27);
        await using var majority = await ClusterUnderTest.StartAsync(2);
        var first = majority.Nodes[0];
        await using var full =
            await NodeUnderTest.StartAsync("n3", seeds: [first.Remoting], dataFolder: mount.Path, more: Settings);
        foreach (var node in (NodeUnderTest[])[first, full])
            await node.WaitUntilReadyAsync(3);
        using var filler = await FillAsync(full, "filler");
        await ShouldRefuseAsync(full);

        // More than is left of what the segment has reserved, so that some of it can't be written.
        (await first.AskAllAsync(
            Enumerable.Range(0, 3_000)
                .Select(static i => $"SET elsewhere:{i} {new string('x', 1_000)}"))).ShouldAllBe(static a => a == "OK");
        await ShouldRefuseAsync(full);
        await Eventually.AreTrueAsync(
            async () => await full.AskAsync("EXISTS elsewhere:2999") == "1",
            () => $"what the peers write does not arrive:\n{full.Output}");
        await ShouldRefuseAsync(full);

        File.Delete(ballast);
        await UntilWritableAsync(full);
        await full.ShouldBeIdenticalAsync(3);
        await filler.CheckAsync(first);
        await full.KillAsync();
        await using var again = await NodeUnderTest.StartAsync(
            "n3", full.GatewayPort, full.Remoting, [first.Remoting], mount.Path, Settings);
        await again.WaitUntilReadyAsync(3);
        await filler.CheckAsync(again);
        await again.ShouldBeIdenticalAsync(3);
        await again.KillAsync();
    }

    // Where a write could not be logged its connection is closed, and may be reset with the reason on its way.
    private static async Task<bool> IsTakenAsync(NodeUnderTest node, string[] writes)
    {
        try
        {
            return (await node.AskAllAsync(writes)).All(static a => a == "OK");
        }
        catch (IOException)
        {
            return false;
        }
    }

    // All that is left, to the last page.
    private static string FillWithBallast(string folder)
    {
        var path = Path.Combine(folder, $"ballast-{Guid.NewGuid():n}");
        using var file = File.OpenHandle(path, FileMode.Create, FileAccess.Write);
        var block = new byte[64 * 1024];
        try
        {
            for (var offset = 0L; ; offset += block.Length)
                RandomAccess.Write(file, block, offset);
        }
        catch (IOException)
        {
            return path;
        }
    }

    private static async Task<string> BallastAsync(MountedFolder mount, string name, int megabytes)
    {
        var path = Path.Combine(mount.Path, name);
        await File.WriteAllBytesAsync(path, new byte[megabytes * Megabyte]);
        return path;
    }

    private static async Task<PipelinedWriter> FillAsync(NodeUnderTest node, string name)
    {
        // Its own data would stop at the ceiling, so another program fills the disk.
        FillWithBallast(node.DataFolder);
        var writer = await PipelinedWriter.StartAsync(node, name, seed: 1, valueBytes: ValueBytes);
        await writer.Ended.WaitAsync(ProductProcess.Patience);
        // A client that goes on sending while its connection is closed may find it reset instead of the reason.
        writer.Refusal?.ShouldContain("MISCONF the log can't be written: ");
        await node.WaitForLineAsync(
            static l => l.Contains("MISCONF the log can't be written: ", StringComparison.Ordinal));
        // A snapshot gives space back when it fails, and a moment after it was published; the log goes on in that.
        var looks = 0;
        await Eventually.AreTrueAsync(
            async () => (looks = await IsFullAsync(node) ? looks + 1 : 0) == 10,
            () => $"the disk does not stay full:\n{node.Output}");
        return writer;
    }

    private static async Task<bool> IsFullAsync(NodeUnderTest node)
    {
        if (Directory.EnumerateFiles(node.DataFolder, "*.tmp", SearchOption.AllDirectories).Any())
            return false;
        var hadSpace = new FileInfo(FillWithBallast(node.DataFolder)).Length > 0;
        return !await IsTakenAsync(node, [$"SET rest {new string('x', 60_000)}"])
            && !hadSpace
            && new DriveInfo(node.DataFolder).AvailableFreeSpace == 0;
    }

    private static async Task ShouldRefuseAsync(NodeUnderTest node, bool andAnswerReads = true)
    {
        await Eventually.AreTrueAsync(
            async () => (await node.AskAsync("SET refused x")).Contains("MISCONF", StringComparison.Ordinal),
            () => $"writes are taken though the disk is full:\n{node.Output}");
        if (!andAnswerReads)
            return;
        var answer = await node.TalkAsync("SET refused:surely x\nGET refused:surely\nINCR refused:too\nPING\n");
        var lines = answer.Split('\n');
        lines.Length.ShouldBe(5, answer);
        lines[0].ShouldStartWith("ERR MISCONF the log can't be written: ");
        lines[0].ShouldContain("until there is space in ");
        lines[1].ShouldBe("(nil)");
        lines[2].ShouldContain("MISCONF");
        lines[3].ShouldBe("PONG");
    }

    private static Task UntilWritableAsync(NodeUnderTest node) => Eventually.AreTrueAsync(
        async () => await node.AskAsync("SET space made") == "OK",
        () => $"writes are refused with {DescribeDisk(node.DataFolder)}:\n{node.Output}");

    private static string DescribeDisk(string folder) =>
        $"{new DriveInfo(folder).AvailableFreeSpace} bytes free beside "
        + string.Join(", ", new DirectoryInfo(folder)
            .EnumerateFiles("*", SearchOption.AllDirectories)
            .Select(static file => $"{file.Name} of {file.Length}"));
}
