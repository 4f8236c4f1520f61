using System.Text;
using KvStore.Backup;
using KvStore.Backup.Undo;
using KvStore.Core;
using KvStore.Core.Log;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.History;
using static KvStore.Cli.Tests.Backup.MomentContents;

namespace KvStore.Cli.Tests.Backup;

/// <summary>Which node and which place in its log a moment gets. The logs are written by hand.</summary>
public sealed class MomentChoiceTests
{
    [Fact]
    public async Task The_most_complete_node_is_used_and_no_uncommitted_entry()
    {
        var behind = Node().At(20, Set(1, "a=1"));
        var tail = new TailItem(new(new(1, new(1)), Set(3, "a=3").Message));
        var ahead = Node().At(20, Set(1, "a=1"), Set(2, "a=2"), tail);

        (await RestoreAsync(30, behind, ahead, behind)).ShouldBe(["a=2"]);
    }

    [Fact]
    public async Task A_node_covers_no_time_in_which_it_was_down_or_loading()
    {
        var node = Node().At(20, Set(1, "old=1")).Restart().At(40).At(50, new RebuildItem())
            .At(60, Entry(2, "a=2"), Covered(2)).At(70, new ReadyItem());

        var spans = (await Timeline.ReadAsync([node])).Spans;

        spans.Select(span => (span.From.ToUnixTimeMilliseconds(), span.To.ToUnixTimeMilliseconds()))
            .ShouldBe([(10, 20), (40, 49), (70, 9_000)]);
        foreach (var outside in (long[])[9, 30, 65, 9_001])
            (await RefusalAsync(outside, node)).ShouldContain("no node's history covers it; there is history from");
        (await RestoreAsync(70, node)).ShouldBe(["a=2"]);
        (await RestoreAsync(30, node, Node().At(25, Set(1, "b=1")))).ShouldBe(["b=1"]);
    }

    [Fact]
    public async Task No_cut_lies_in_a_sync_session_or_a_gap()
    {
        var node = Node().At(20, Set(1, "a=1")).At(30, Entry(2, "a=2")).At(40, Entry(3, "b=2"), Covered(3))
            .At(50, Set(5, "c=1"));

        (await RestoreAsync(35, node)).ShouldBe(["a=1"]);
        (await RestoreAsync(55, node)).ShouldBe(["a=2", "b=2"]);
        await RefusalAsync(5_000, node);
    }

    [Fact]
    public async Task A_dropped_write_is_in_the_moments_before_its_truncation_only()
    {
        var step = new TruncationItem(new(1), new(1, 1), IsLast: false, ["a"u8.ToArray(), "b"u8.ToArray()]);
        var node = Node().At(20, Set(1, "a=1")).At(30, Set(2, "a=2"), Set(3, "b=2"))
            .At(40, step, Entry(1, "a=1")).At(50, step with { IsLast = true, Names = [] });

        (await RestoreAsync(45, node)).ShouldBe(["a=2", "b=2"]);
        (await RestoreAsync(55, node)).ShouldBe(["a=1"]);
    }

    [Fact]
    public async Task A_repeated_write_stays_deleted_after_its_tombstone_was_collected()
    {
        var node = Node().Seal();
        node.AddSnapshot(node.End, new CollectedItem(Covered(2).Vector, 2), new ReadyItem(), new TimeItem(20));
        node.At(30, Set(1, "deleted=1"), Set(3, "a=1")).Files.Remove(LogFormat.SegmentName(1));

        (await RestoreAsync(25, node)).ShouldBeEmpty();
        (await RestoreAsync(30, node)).ShouldBe(["a=1"]);
    }

    [Fact]
    public async Task An_item_with_an_impossible_clock_is_left_out_as_recovery_does()
    {
        var node = Node().At(20, new CollectedItem(Covered(0).Vector, ulong.MaxValue - 1), Set(1, "a=1"));

        (await RestoreAsync(30, node)).ShouldBe(["a=1"]);
    }

    [Fact]
    public async Task A_moment_has_its_libraries()
    {
        var library = DefinitionSet.Empty.With(DefinitionKind.Library, 1, ("name", "code"));
        var node = Node().At(20, new UsersItem(library.Bytes)).At(30, new UsersItem(DefinitionSet.Empty.Bytes));

        (await RestoreAsync(29, node)).ShouldBe(["code"]);
        (await RestoreAsync(30, node)).ShouldBeEmpty();
    }

    [Fact]
    public async Task A_damaged_or_missing_segment_is_named_unless_a_snapshot_replaces_it()
    {
        var node = Node().Seal().At(20, Set(1, "a=1")).Seal().At(30, Set(2, "b=1"));
        var name = LogFormat.SegmentName(2);
        var intact = node.Files[name];
        for (var at = 0; at < intact.Count; at++)
        {
            node.Files[name] = [.. intact];
            node.Files[name][at] ^= 4;
            // A restore does not use the mark of the last vote in the header.
            if (at is >= 52 and < 60)
                (await RestoreAsync(30, node)).ShouldBe(["a=1", "b=1"]);
            else
                (await RefusalAsync(30, node)).ShouldContain(name);
            node.Files[name] = intact[..at];
            (await RefusalAsync(30, node)).ShouldContain(name);
        }
        node.Files.Remove(name);
        (await RefusalAsync(30, node)).ShouldContain($"n1: {name} is missing");

        node.AddSnapshot(new(3, LogHeader.Size), Entry(1, "a=1"), Covered(1), new ReadyItem(), new TimeItem(25));
        (await RestoreAsync(30, node)).ShouldBe(["a=1", "b=1"]);
    }

    [Fact]
    public async Task A_moving_key_appears_once_whatever_the_skew_of_the_groups()
    {
        var random = new Random(TestSeed.Value);
        foreach (var skew in (int[])[-random.Next(21, 40), random.Next(21, 40)])
        {
            var donor = Node().At(20, Set(1, "a=1"), Set(2, "b=1"), Map(1, hasMoved: false)).At(100, Set(3, "a=2"))
                .At(120, Map(2, hasMoved: true)).At(130, Write(4, RecordKind.Deleted, "a="));
            var receiver = Node(2).At(20, Map(1, hasMoved: false)).At(30, Set(1, "a=1", 2))
                .At(110 + skew, Set(2, "a=2", 2)).At(120 + skew, Map(2, hasMoved: true));
            for (var moment = 15; moment < 170; moment += moment < 90 ? 40 : random.Next(1, 12))
            {
                string[] model = moment < 20 ? [] : [moment < 100 ? "a=1" : "a=2", "b=1"];
                (await RestoreAsync(moment, receiver, donor)).ShouldBe(model);
            }
            (await RefusalAsync(5_000, donor)).ShouldContain("no history of group g2 covers it");
            await RefusalAsync(15, receiver);
        }
    }

    [Fact]
    public async Task The_time_of_a_flush_is_just_before_it_in_every_group()
    {
        var first = Node().At(20, Map(2, hasMoved: true)).At(30, Set(1, "b=1"), Write(2, RecordKind.Flush, "="));
        var second = Node(2).At(20, Map(2, hasMoved: true)).At(35, Set(1, "a=1", 2))
            .At(40, Write(2, RecordKind.Flush, "=", 2), Set(3, "a=2", 2));

        (await Timeline.ReadAsync([first, second])).Flushes.ShouldBe([Flush(30, database: null)]);
        (await RestoreAsync(30, first, second)).ShouldBe(["a=1", "b=1"]);
        (await RestoreAsync(40, first, second)).ShouldBe(["a=1", "b=1"]);
        (await RestoreAsync(41, first, second)).ShouldBe(["a=2"]);
    }

    [Fact]
    public async Task A_marked_flush_is_left_out_although_a_peer_with_a_slow_clock_has_it_earlier()
    {
        LogItem[] deletions = [Write(3, RecordKind.Deleted, "a="), Write(4, RecordKind.Deleted, "b=")];
        var runner = Node().At(20, Set(1, "a=1")).At(50, Marker(3, database: 0), Set(2, "b=1"), deletions[0])
            .At(60, deletions[1]);
        var peer = Node().At(15, Set(1, "a=1")).At(30, [Set(2, "b=1"), .. deletions]);

        (await Timeline.ReadAsync([runner, peer])).Flushes.ShouldBe([Flush(50, database: 0)]);
        (await RestoreAsync(50, peer, runner)).ShouldBe(["a=1", "b=1"]);
    }

    [Fact]
    public async Task A_flush_that_a_failover_has_dropped_is_not_listed()
    {
        var node = Node().At(20, Write(1, RecordKind.Flush, "=")).At(30, Write(2, RecordKind.Flush, "="))
            .At(40, new TruncationItem(new(1), new(1, 1), IsLast: true, []));

        (await Timeline.ReadAsync([node])).Flushes.ShouldBe([Flush(20, database: null)]);
    }

    [Fact]
    public async Task A_marked_flush_whose_mutations_were_undone_is_not_listed()
    {
        var node = Node().At(20, Marker(1, database: 0)).At(30, Write(2, RecordKind.Deleted, "a="));

        (await Timeline.ReadAsync([node])).Flushes.ShouldBeEmpty();
    }

    [Fact]
    public async Task The_groups_parts_of_flushes_are_joined_by_their_database()
    {
        var first = Node().At(20, Map(2, hasMoved: true)).At(30, Marker(1, 0), Write(1, RecordKind.Deleted, "b="))
            .At(40, Marker(2, 1), Write(2, RecordKind.Flush, "="));
        var second = Node(2).At(20, Map(2, hasMoved: true))
            .At(50, Marker(1, 0, origin: 2), Write(1, RecordKind.Flush, "=", 2))
            .At(60, Marker(2, 1, origin: 2), Write(2, RecordKind.Deleted, "a=", 2));

        (await Timeline.ReadAsync([first, second])).Flushes.ShouldBe([Flush(30, 0), Flush(40, 1)]);
    }

    [Fact]
    public async Task A_group_without_a_record_of_the_flush_is_named()
    {
        var first = Node().At(20, Map(2, hasMoved: true)).At(30, Marker(1, 0), Write(1, RecordKind.Deleted, "b="));
        var second = Node(2).At(20, Map(2, hasMoved: true)).At(25, Write(1, RecordKind.Deleted, "a=", 2));

        using var copy = await CopyAsync(30, first, second);

        copy.Warnings.ShouldHaveSingleItem().ShouldStartWith("group g2 has no record of this flush");
    }

    [Fact]
    public async Task The_last_flush_is_uncertain_if_the_history_of_a_node_begins_after_it()
    {
        var node = Node().At(20, Write(1, RecordKind.Flush, "="));

        (await LastFlush.FindAsync([node], database: 3, null, default)).ShouldBe([Flush(20, database: null)]);
        (await Should.ThrowAsync<BackupException>(
            () => LastFlush.FindAsync([node, new TestHistory().At(30, new ReadyItem())], null, null, default)))
            .Message.ShouldContain("too short");
    }

    [Fact]
    public async Task Only_damage_after_the_last_flush_makes_it_uncertain()
    {
        var node = Node().At(15, Write(1, RecordKind.Flush, "=")).Seal().At(20, Set(2, "a=1")).Seal().At(30);
        node.AddSnapshot(new(3, LogHeader.Size), Entry(2, "a=1"), Covered(2), new ReadyItem(), new TimeItem(25));
        node.Files.Remove(LogFormat.SegmentName(2));

        await Should.ThrowAsync<BackupException>(() => LastFlush.FindAsync([node], null, null, default));
        node.At(5_000, Write(3, RecordKind.Flush, "="));

        (await LastFlush.FindAsync([node], null, null, default))[0].ShouldBe(Flush(5_000, database: null));
    }

    [Fact]
    public async Task The_latest_moment_has_the_end_of_every_stopped_group_even_after_a_flush()
    {
        var idle = Node().At(20, Map(2, hasMoved: true), Set(1, "b=1"));
        var busy = Node(2).At(20, Map(2, hasMoved: true))
            .At(8_000, Write(1, RecordKind.Flush, "=", 2), Set(2, "a=1", 2));
        idle.CompleteUntilMs = busy.CompleteUntilMs = null;

        using var latest = await CopyAsync(null, idle, busy);

        latest.Plan.Keys.ShouldBe(2);
        latest.Warnings.ShouldHaveSingleItem().ShouldStartWith("the log of group g1 ends at");
    }

    [Fact]
    public async Task A_zeroed_tail_of_a_running_node_is_damage()
    {
        var node = Node().At(20, Set(1, "a=1"));
        node.Files[LogFormat.SegmentName(1)].AddRange(new byte[50]);

        (await RefusalAsync(30, node)).ShouldContain("is damaged or cut off");
        node.CompleteUntilMs = null;
        (await RestoreAsync(20, node)).ShouldBe(["a=1"]);
    }

    [Fact]
    public async Task A_repeated_time_overwrites_nothing_and_latest_is_the_end_of_the_log()
    {
        var node = Node().At(20, Set(1, "a=1")).At(50_000).Restart().At(30, Set(2, "b=1"));

        using var repeated = await CopyAsync(40, node);
        using var latest = await CopyAsync(null, node);

        repeated.Warnings.ShouldHaveSingleItem().ShouldContain("was set back");
        await Should.ThrowAsync<BackupException>(() => UndoPlan.MakeAsync(repeated, null!, UndoMode.Merge, 0));
        (latest.Plan.Keys, latest.Warnings.Count).ShouldBe((2, 0));
    }

    [Fact]
    public async Task A_history_that_is_pruned_during_the_restore_is_replaced_only_by_one_with_its_writes()
    {
        using var copy = await CopyAsync(30, Pruned(), Node().At(20, Set(1, "a=1")));
        copy.Warnings.ShouldBe(["n1: pruned"]);

        (await Should.ThrowAsync<BackupException>(() => RestoreAsync(30, Pruned(), Node())))
            .Message.ShouldContain("lacks some of its writes");

        static TestHistory Pruned()
        {
            var node = Node().At(20, Set(1, "a=1"));
            node.ReadableBytes = node.End.Offset;
            return node;
        }
    }

    [Fact]
    public async Task The_outline_of_a_running_cluster_names_the_replicas_that_are_away()
    {
        var registry = ReplicaRegistry.Begin(1);
        for (var id = 1UL; id <= 2; id++)
            registry = registry.With(new(new(id), $"n{id}", new(id), 1, default, true, true, false));

        var outline = await HistoryOutline.ReadAsync([Node().At(20, new RegistryItem(registry.Bytes))], null, default);

        outline.Warnings.ShouldHaveSingleItem().ShouldStartWith("n2 is away");
    }

    [Fact]
    public async Task A_moment_that_only_a_minority_covers_overwrites_nothing()
    {
        var registry = ReplicaRegistry.Begin(1);
        for (var id = 1UL; id <= 3; id++)
            registry = registry.With(new(new(id), $"{id}", new(id), 1, default, true, true, false) { VoteChanges = 1 });
        var voter = Node().At(20, new RegistryItem(registry.Bytes));

        using var minority = await CopyAsync(30, voter, new TestHistory());
        using var majority = await CopyAsync(30, voter, voter);

        (await Should.ThrowAsync<BackupException>(() => UndoPlan.MakeAsync(minority, null!, UndoMode.Replace, 0)))
            .Message.ShouldContain("only 1 of the 3 voters");
        minority.Sources.ShouldBe(["n1"]);
        majority.Warnings.ShouldBeEmpty();
    }

    [Fact]
    public async Task A_moment_in_a_partition_overwrites_nothing_but_ordinary_lag_is_no_doubt()
    {
        var one = Node().At(20, Set(1, "a=1")).At(6_000, Set(1, "b=1", origin: 2));
        var other = Node().At(20, Set(1, "b=1", origin: 2));

        using var lagging = await CopyAsync(30, one, other);
        using var parted = await CopyAsync(5_000, one, other);
        using var healed = await CopyAsync(6_000, one, other);

        (await Should.ThrowAsync<BackupException>(() => UndoPlan.MakeAsync(parted, null!, UndoMode.Replace, 0)))
            .Message.ShouldContain("network partition");
        lagging.Warnings.Concat(healed.Warnings).ShouldBeEmpty();
    }

    private static async Task<MomentCopy> CopyAsync(long? unixMs, params IHistorySource[] sources)
    {
        var copy = new MomentCopy(new([]), static _ => { });
        DateTimeOffset? moment = unixMs is { } ms ? DateTimeOffset.FromUnixTimeMilliseconds(ms) : null;
        await copy.ReadAsync(sources, moment, output: null, CancellationToken.None);
        return copy;
    }

    private static async Task<string> RefusalAsync(long unixMs, IHistorySource source) =>
        (await Should.ThrowAsync<BackupException>(() => RestoreAsync(unixMs, source))).Message;

    private static TestHistory Node(ulong generation = 1) => new TestHistory { CompleteUntilMs = 9_000 }
        .At(10, new RegistryItem(ReplicaRegistry.Begin(generation).Bytes), new ReadyItem());

    // The range of the key "a" moves to g2.
    private static SlotMapItem Map(long epoch, bool hasMoved)
    {
        var moved = hasMoved ? RangeSet.OfSlot(Slot.Of("a"u8)) : RangeSet.None;
        var rest = RangeSet.All.Without(moved);
        GroupSlots[] groups = [new("g1", rest, rest), new("g2", moved, moved) { Generation = 2 }];
        return new(new() { Lineage = 1, Epoch = epoch, Acceptors = [new(1)], Groups = groups }, MapVote.None);
    }

    private static ListedFlush Flush(long unixMs, int? database) =>
        new(DateTimeOffset.FromUnixTimeMilliseconds(unixMs), database);

    private static FlushMarkerItem Marker(ulong clock, int database, ulong origin = 1) =>
        new(new(clock, new(origin)), database);

    private static CoveredItem Covered(long number) => new(new([new(new(1), new(number, (ulong)number))]));

    private static EntriesItem Entry(long number, string pair) => new(1, Set(number, pair).Message.Records);

    private static MutationsItem Set(long number, string pair, ulong origin = 1) =>
        Write(number, RecordKind.Value, pair, origin);

    private static MutationsItem Write(long number, RecordKind kind, string pair, ulong origin = 1)
    {
        var (parts, bytes) = (Array.ConvertAll(pair.Split('='), Encoding.Latin1.GetBytes), new byte[100]);
        var record = new EntryRecord(kind, new((ulong)number, new(origin)), default, 0, parts[0], parts[1]);
        return new(new(new(origin), number, 1, bytes.AsMemory(0, record.Write(bytes, IncarnationId.None))));
    }
}
