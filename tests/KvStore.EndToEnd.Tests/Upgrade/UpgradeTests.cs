using KvStore.Core.Backup;
using KvStore.Core.Log.Reading;
using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.EndToEnd.Tests.Processes;
using KvStore.Node.Disk;

namespace KvStore.EndToEnd.Tests.Upgrade;

/// <summary>This build reads each stored item of earlier builds, from the folders in <c>Fixtures</c>.</summary>
[Trait("Category", "Gate")]
public sealed class UpgradeTests : FixtureSpec
{
    private static readonly string[] Alone = ["--set", "kv.consistency.voters=1"];

    /// <summary>The first node lacks an acknowledged write, and the node that acknowledged it stays down.</summary>
    [Theory]
    [InlineData("307deecd-majority", "n1", "n3")]
    [InlineData("format5", "n3", "n2")]
    public async Task The_first_linearizable_read_sees_the_writes_that_only_a_majority_has_stored(
        string release, string first, string second)
    {
        var data = await ExtractOriginalsAsync(release);
        foreach (var name in (string[])[first, second])
            await StartAsync(name, data);
        foreach (var node in Nodes)
            await node.WaitUntilReadyAsync(members: 2);

        var replies = await Nodes[0].AskAllAsync(
            ["CONSISTENCY linearizable", "GET register", "EXISTS deleted", "HGET hash field", "INCR counter"]);

        replies.ShouldBe(["OK", "new", "0", "new", "4"]);
    }

    [Fact]
    public async Task A_folder_with_final_expiries_opens()
    {
        await StartAsync("n1", Path.Combine(await ExtractAsync("format6"), "data"), Alone);
        await Nodes[0].WaitUntilWritableAsync();

        var replies = await Nodes[0].AskAllAsync(["GET c", "PEXPIRETIME c", "GET d", "EXISTS early late"]);

        replies.ShouldBe(["headmore", "9000000000000", "plain", "0"]);
    }

    [Fact]
    public async Task A_folder_with_chunked_strings_opens()
    {
        await StartAsync("n1", Path.Combine(await ExtractAsync("format7"), "data"), Alone);
        await Nodes[0].WaitUntilWritableAsync();

        var replies = await Nodes[0].AskAllAsync(
            ["GETRANGE c 0 3", "GETRANGE c 5120 -1", "PEXPIRETIME c", "STRLEN big", "BITCOUNT big", "GET d"]);

        replies.ShouldBe(["head", "tailmore", "9000000000000", "536870912", "1", "plain"]);
    }

    [Fact]
    public async Task A_folder_with_backdated_tombstones_opens()
    {
        await StartAsync("n1", Path.Combine(await ExtractAsync("format8"), "data"));
        await Nodes[0].WaitUntilWritableAsync();

        var replies = await Nodes[0].AskAllAsync(["GET kept", "EXISTS evicted:snapshot evicted:log", "GET last"]);

        replies.ShouldBe(["plain", "0", "written"]);
    }

    [Fact]
    public async Task A_folder_with_a_replica_that_the_voters_forgot_opens()
    {
        await StartAsync("n1", Path.Combine(await ExtractAsync("protocol15"), "data"));
        await Nodes[0].WaitUntilWritableAsync();

        (await Nodes[0].TalkAsync("GET kept\nEXISTS gone\nKVDATA VOTERS\n")).ShouldBe("v\n0\nn1\nn2\n\n");
        (await Nodes[0].InfoAsync())["protocol_active"].ShouldBe("20");
    }

    [Fact]
    public async Task A_folder_with_an_unfinished_return_opens_with_its_held_writes()
    {
        await StartAsync("n3", Path.Combine(await ExtractAsync("protocol16"), "data"));
        var node = Nodes[0];
        await node.WaitUntilWritableAsync();
        await Eventually.AreTrueAsync(
            async () => (await node.InfoAsync())["set_aside_backups"] == "1", () => "no backup was written");

        var backup = new BackupDecoder(await File.ReadAllBytesAsync((await node.InfoAsync())["set_aside_backup0"]));

        backup.TryRead(out var records, out var count).ShouldBeTrue();
        var rest = records.Span;
        EntryRecord.Read(ref rest, default).Value.ToArray().ShouldBe("text"u8.ToArray());
        var field = EntryRecord.Read(ref rest, default);
        ExpiringField.Split(field.Key, out var fieldMs);
        (count, fieldMs, field.ExpiresAtMs).ShouldBe((2, 4_000_000_000_000, 4_100_000_000_000));
        backup.TryRead(out _, out _).ShouldBeFalse();
        backup.Deletions.ShouldHaveSingleItem().Name.ShouldBe("draft"u8.ToArray());
    }

    [Fact]
    public Task A_folder_with_a_reserved_vote_gives_it_back_to_the_returning_voter() =>
        ShouldVoteAgainAsync("protocol16-votes");

    [Fact]
    public Task A_folder_of_a_voter_that_was_killed_while_loading_again_takes_its_vote_back() =>
        ShouldVoteAgainAsync("protocol16-acknowledged");

    /// <summary>The step is held for only a minute, so a replica with a given clock reads the folder.</summary>
    [Theory]
    [InlineData(1_798_575_090_000, 3_600_000)]
    [InlineData(1_798_575_144_950, 0)]
    public async Task A_folder_with_a_clock_step_holds_it_until_its_delay_ends(long wallMs, long stepMs)
    {
        using var disk = new FileDisk(Path.Combine(await ExtractAsync("protocol16-clock"), "data", "n1"));
        var id = FolderIdentity.Find(disk.Folder)!.Replica;
        using var replica = new Replica(new() { Name = "n1", Durable = true }, new(1), hashSeed: 1, member: "", id);
        using var recovery = new Recovery(disk, id);
        replica.Advance(wallMs, monotonicMs: 0);

        recovery.Step(int.MaxValue, new ReplicaSink(replica)).ShouldBeTrue();

        replica.Status.ClockStepMs.ShouldBe(stepMs);
        replica.Data.Live.TryGet("kept"u8, out _).ShouldBeTrue();
        replica.Data.Live.TryGet("lease"u8, out _).ShouldBe(stepMs > 0);
    }

    [Fact]
    public async Task A_folder_with_unreplicated_renewals_knows_the_deadlines_that_they_replaced()
    {
        using var disk = new FileDisk(Path.Combine(await ExtractAsync("protocol17-renewals"), "data", "n3"));
        var id = FolderIdentity.Find(disk.Folder)!.Replica;
        using var replica = new Replica(new() { Name = "n3", Durable = true }, new(1), hashSeed: 1, member: "", id);
        using var recovery = new Recovery(disk, id);

        recovery.Step(int.MaxValue, new ReplicaSink(replica)).ShouldBeTrue();

        var notes = replica.Persistence.BeginSnapshot().OfType<RenewalsItem>().ShouldHaveSingleItem().Notes;
        (notes.Count, notes[0].DeadlineMs).ShouldBe((2, 4_000_000_000_000));
    }

    [Fact]
    public async Task A_folder_whose_replies_waited_for_a_copy_knows_the_witnesses()
    {
        using var disk = new FileDisk(Path.Combine(await ExtractAsync("protocol19-copies"), "data", "n0"));
        var id = FolderIdentity.Find(disk.Folder)!.Replica;
        using var replica = new Replica(new() { Name = "n0", Durable = true }, new(1), hashSeed: 1, member: "", id);
        using var recovery = new Recovery(disk, id);

        recovery.Step(int.MaxValue, new ReplicaSink(replica)).ShouldBeTrue();

        replica.Persistence.BeginSnapshot().OfType<CopyWaitItem>().ShouldHaveSingleItem().Witnesses.Count.ShouldBe(2);
        replica.Data.Live.TryGet("uncopied"u8, out _).ShouldBeTrue();
    }

    [Fact]
    public async Task A_folder_with_the_rooms_of_its_peers_knows_the_smallest()
    {
        using var disk = new FileDisk(Path.Combine(await ExtractAsync("protocol20-rooms"), "data", "n1"));
        var id = FolderIdentity.Find(disk.Folder)!.Replica;
        using var replica = new Replica(new() { Name = "n1", Durable = true }, new(1), hashSeed: 1, member: "", id);
        using var recovery = new Recovery(disk, id);

        recovery.Step(int.MaxValue, new ReplicaSink(replica)).ShouldBeTrue();

        var rooms = replica.Persistence.BeginSnapshot().OfType<RoomsItem>().ShouldHaveSingleItem().Peers;
        rooms.Single(static room => room.Node == "n3").MemoryBytes.ShouldBe(128 << 20);
        replica.Data.Live.TryGet("kept"u8, out _).ShouldBeTrue();
    }

    [Fact]
    public async Task A_folder_with_flushes_of_single_databases_has_their_versions_and_the_other_keys()
    {
        using var disk = new FileDisk(Path.Combine(await ExtractAsync("protocol20-flushdb"), "data", "n1"));
        var id = FolderIdentity.Find(disk.Folder)!.Replica;
        using var replica = new Replica(new() { Name = "n1", Durable = true }, new(1), hashSeed: 1, member: "", id);
        using var recovery = new Recovery(disk, id);

        recovery.Step(int.MaxValue, new ReplicaSink(replica)).ShouldBeTrue();

        replica.Data.Flushes.Bounds.Select(static flush => flush.Database).ShouldBe([1, 2]);
        replica.Data.Count.ShouldBe(2);
        replica.Data.Live.TryGet("before"u8, out _).ShouldBeTrue();
        replica.Data.Live.TryGet(new StorageKey(2, "after"u8).ToArray(), out _).ShouldBeTrue();
    }

    [Fact]
    public async Task A_folder_with_a_truncation_has_its_boundary_and_no_dropped_write()
    {
        using var disk = new FileDisk(Path.Combine(await ExtractAsync("protocol20-boundaries"), "data", "n1"));
        var id = FolderIdentity.Find(disk.Folder)!.Replica;
        using var replica = new Replica(new() { Name = "n1", Durable = true }, new(1), hashSeed: 1, member: "", id);
        using var recovery = new Recovery(disk, id);

        recovery.Step(int.MaxValue, new ReplicaSink(replica)).ShouldBeTrue();

        replica.Status.Boundaries.ShouldHaveSingleItem().Witnesses.Count.ShouldBe(2);
        replica.Data.Live.TryGet("key:2"u8, out _).ShouldBeTrue();
        replica.Data.Live.TryGet("new"u8, out _).ShouldBeFalse();
    }

    [Fact]
    public async Task A_folder_with_terms_has_its_last_record_and_no_dropped_write()
    {
        using var disk = new FileDisk(Path.Combine(await ExtractAsync("protocol21-terms"), "data", "n1"));
        var id = FolderIdentity.Find(disk.Folder)!.Replica;
        using var replica = new Replica(new() { Name = "n1", Durable = true }, new(1), hashSeed: 1, member: "", id);
        using var recovery = new Recovery(disk, id);

        recovery.Step(int.MaxValue, new ReplicaSink(replica)).ShouldBeTrue();

        var record = replica.Status.Term.ShouldNotBeNull();
        (record.Voters.Size, record.Boundaries.Count).ShouldBe((3, 1));
        replica.Data.Live.TryGet("kept"u8, out _).ShouldBeTrue();
        replica.Data.Live.TryGet("dropped"u8, out _).ShouldBeFalse();
    }

    [Theory]
    [InlineData("protocol17-history")]
    [InlineData("protocol17-flushdb")]
    public async Task A_folder_with_time_markers_has_its_keys_and_none_from_its_history(string fixture)
    {
        using var disk = new FileDisk(Path.Combine(await ExtractAsync(fixture), "data", "n1"));
        var id = FolderIdentity.Find(disk.Folder)!.Replica;
        using var replica = new Replica(new() { Name = "n1", Durable = true }, new(1), hashSeed: 1, member: "", id);
        using var recovery = new Recovery(disk, id);

        recovery.Step(int.MaxValue, new ReplicaSink(replica)).ShouldBeTrue();

        replica.Persistence.HasTimeMarkers.ShouldBeTrue();
        replica.Data.Live.TryGet("after"u8, out _).ShouldBeTrue();
        replica.Data.Live.TryGet("before"u8, out _).ShouldBeFalse();
    }

    [Fact]
    public async Task A_folder_with_Bloom_filters_has_their_items()
    {
        var data = Path.Combine(await ExtractAsync("protocol17-bloom"), "data");
        await using var node = await NodeUnderTest.StartAsync("n1", seeds: [], dataFolder: data);
        await node.WaitUntilReadyAsync(1);

        (await node.AskAllAsync(["BF.CARD grown", "BF.EXISTS grown x", "BF.EXISTS precise xx", "BF.EXISTS precise y"]))
            .ShouldBe(["300", "1", "1", "0"]);
    }

    [Fact]
    public async Task A_folder_with_databases_above_15_opens_whole_without_the_setting()
    {
        var data = Path.Combine(await ExtractAsync("protocol18-databases"), "data");
        await using var node = await NodeUnderTest.StartAsync("n1", seeds: [], dataFolder: data);
        await node.WaitUntilReadyAsync(1);

        var replies = await node.AskAllAsync(
            ["GET text", "SELECT 16", "GET text", "LLEN list", "SELECT 500", "DBSIZE", "SELECT 1023", "HGET hash f"]);

        replies.ShouldBe(["zero", "OK", "sixteen", "2", "OK", "0", "OK", "v"]);
    }

    [Fact]
    public async Task A_folder_with_runs_and_patches_opens_whole()
    {
        var data = Path.Combine(await ExtractAsync("protocol16-runs"), "data");
        await using var node = await NodeUnderTest.StartAsync("n1", seeds: [], dataFolder: data);
        await node.WaitUntilReadyAsync(1);

        var replies = await node.AskAllAsync(
        [
            "DBSIZE", "LLEN list", "LINDEX list 0", "ZCARD ranks", "ZSCORE ranks 19", "JSON.ARRLEN doc",
            "JSON.GET doc [5]",
        ]);

        replies.ShouldBe(["4", "10", "590", "10", "18", "2001", "15"]);
    }

    private async Task ShouldVoteAgainAsync(string fixture)
    {
        var data = await ExtractOriginalsAsync(fixture);
        await StartAsync("n1", data);
        await StartAsync("n3", data);
        await Eventually.AreTrueAsync(
            async () => (await Nodes[0].TalkAsync("KVDATA VOTERS\n")).Contains("n3", StringComparison.Ordinal),
            () => "n3 has not got its vote back");

        var replies = await Nodes[0].AskAllAsync(["CONSISTENCY linearizable", "INCR counter", "EXISTS gone"]);

        replies.ShouldBe(["OK", "3", "0"]);
    }

    private sealed class ReplicaSink(Replica replica) : LogItemSink
    {
        public override void Apply(LogItem item) => replica.Persistence.Restore(item);
    }
}
