using System.Text;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Tests.Storage;

public sealed class WalkTests : IDisposable
{
    private readonly Keyspace _keyspace = new(hashSeed: 42);

    public void Dispose() => _keyspace.Dispose();

    [Fact]
    public void A_walk_over_some_slots_shows_their_entries_tombstones_too_and_no_others()
    {
        for (var i = 0; i < 20_000; i++)
            _keyspace.Put("k" + i, "v", 1);
        var wanted = Keys(20_000).Where(static k => Slot.Of(Encoding.UTF8.GetBytes(k)) is >= 512 and < 600).ToList();
        wanted.Count.ShouldBeGreaterThan(50);
        _keyspace.Delete(wanted[0], 2);
        var slots = new SlotSet();
        for (var slot = 512; slot < 600; slot++)
            slots.Add(slot);
        Collect(partition: 2, slots, budget: 10).Keys.ShouldBe(wanted, ignoreOrder: true);
        Collect(partition: 3, slots, budget: 10).Keys.ShouldAllBe(
            static k => Slot.Of(Encoding.UTF8.GetBytes(k)) >= 768);
    }

    [Fact]
    public void A_walk_over_all_slots_of_every_partition_shows_everything_once()
    {
        for (var i = 0; i < 5_000; i++)
            _keyspace.Put("k" + i, "v", 1);
        var keys = new List<string>();
        for (var partition = 0; partition < Keyspace.Partitions; partition++)
            keys.AddRange(Collect(partition, SlotSet.All, budget: 7).Keys);
        // Shouldly compares in the order of the square where it may ignore theirs.
        keys.Order(StringComparer.Ordinal).ShouldBe(Keys(5_000).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void A_walk_over_slots_of_a_partition_that_is_nearly_empty_still_goes_in_bounded_steps()
    {
        for (var i = 0; i < 2_000; i++)
            _keyspace.Put("{a}" + i, "v", 1);
        for (var i = 1; i < 2_000; i++)
            _keyspace.Delete("{a}" + i, 2);
        _keyspace.CollectAll(2).ShouldBe(1_999);
        var walk = Collect(Slot.Of("a"u8) >> 8, SlotSet.All, budget: 1);
        walk.Keys.ShouldBe(["{a}0"]);
        walk.Steps.ShouldBeInRange(2_000 / 10, 2_100 / 5);
    }

    [Fact]
    public void A_set_of_slots_survives_the_wire()
    {
        var set = new SlotSet();
        foreach (var slot in (int[])[0, 1, 63, 64, 200, 255])
            set.Add(slot + (5 << 8));
        var wire = new byte[SlotSet.SizeBytes];
        set.Write(wire);
        wire.Length.ShouldBe(32);
        wire[0].ShouldBe((byte)3);
        wire[31].ShouldBe((byte)0x80);
        var read = SlotSet.Read(wire);
        Enumerable.Range(0, 256).Where(read.Contains).ShouldBe([0, 1, 63, 64, 200, 255]);
        read.IsFull.ShouldBeFalse();
        read.Count.ShouldBe(6);
        SlotSet.All.IsFull.ShouldBeTrue();
    }

    [Fact]
    public void Tombstones_up_to_a_clock_are_collected_with_their_digests_and_values_stay()
    {
        for (var i = 0; i < 300; i++)
            _keyspace.Put("stays" + i, "v", 1);
        var digests = _keyspace.KeptDigests();
        for (var i = 0; i < 300; i++)
        {
            _keyspace.Put("goes" + i, "v", 1, expiresAtMs: i % 2 == 0 ? 0 : 10);
            if (i % 2 == 0)
                _keyspace.Delete("goes" + i, 2);
        }
        _keyspace.ExpireAll(nowMs: 10).ShouldBe(150);
        _keyspace.Count.ShouldBe(600);
        _keyspace.CollectAll(upToClock: 1).ShouldBe(150);
        _keyspace.CollectAll(upToClock: 1).ShouldBe(0);
        _keyspace.CollectAll(upToClock: 2).ShouldBe(150);
        _keyspace.Count.ShouldBe(300);
        _keyspace.Live.ShouldBe(300);
        _keyspace.KeptDigests().ShouldBe(digests);
    }

    [Fact]
    public void Collecting_stops_at_its_budget_and_partitions_without_tombstones_cost_one_bucket()
    {
        for (var i = 0; i < 1_000; i++)
            _keyspace.Put("{a}" + i, "v", 1);
        var collected = 0;
        _keyspace.Collect(0, Keyspace.Partitions, ulong.MaxValue, long.MaxValue, ref collected).ShouldBe(0UL);
        _keyspace.Delete("{a}1", 2);
        _keyspace.Delete("{a}2", 3);
        var steps = 0;
        ulong cursor = 0;
        do
        {
            cursor = _keyspace.Collect(cursor, 100, upToClock: 2, expiredByMs: long.MaxValue, ref collected);
            steps++;
        }
        while (cursor != 0);
        collected.ShouldBe(1);
        // One partition of 1024 buckets, and 63 of one each.
        steps.ShouldBe((1024 + 63 + 99) / 100);
    }

    [Fact]
    public void A_cleared_keyspace_has_forgotten_its_flush_version_too()
    {
        _keyspace.Put("k", "old", 5);
        _keyspace.Flush(new(new(9, new(1))));
        _keyspace.Put("k", "v", 10);
        _keyspace.Clear();
        using var fresh = new Keyspace(hashSeed: 1);
        _keyspace.Digest().ShouldBe(fresh.Digest());
        _keyspace.Count.ShouldBe(0);
        _keyspace.Memory.Used.ShouldBe(0);
        _keyspace.Flushes.OfAll.ShouldBe(VersionStamp.None);
        _keyspace.Put("k", "older", 1).ShouldBe(ApplyOutcome.Applied);
    }

    private static IEnumerable<string> Keys(int count) => Enumerable.Range(0, count).Select(static i => "k" + i);

    private (List<string> Keys, int Steps) Collect(int partition, SlotSet slots, int budget)
    {
        var visitor = new KeyList([]);
        ulong cursor = 0;
        var steps = 0;
        do
        {
            cursor = _keyspace.ScanSlots(partition, slots, cursor, budget, ref visitor);
            steps++;
        }
        while (cursor != 0);
        return (visitor.Keys, steps);
    }

    private readonly struct KeyList(List<string> keys) : IEntryVisitor
    {
        public List<string> Keys => keys;

        public void Visit(ReadOnlySpan<byte> key, in EntryView entry) => keys.Add(Encoding.UTF8.GetString(key));
    }
}
