using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.Tests.Storage;
using static KvStore.Core.Tests.Collections.TestMembers;

namespace KvStore.Core.Tests.Collections;

/// <summary>A walk, as a snapshot or a sync session takes it, goes on while members move between pages.</summary>
public sealed class PageWalkTests : IDisposable
{
    private const int Members = 3_000;

    private readonly Keyspace _keyspace = new(hashSeed: 3);
    private readonly Names _names = new([]);
    private ulong _cursor;
    private ulong _clock = Members;

    public static TheoryData<KeyType> Types => [KeyType.Hash, KeyType.SortedSet, KeyType.List];

    public void Dispose() => _keyspace.Dispose();

    [Theory]
    [MemberData(nameof(Types))]
    public void A_walk_misses_no_member_while_pages_split(KeyType type)
    {
        _keyspace.Fill(type, Members);
        Walk(steps: 3);
        for (var i = 0; i < 2 * Members; i++)
            _keyspace.Write(NameOf(type, $"{i / 2:D8}+{i % 2}"), "12345678", ++_clock);
        Walk(int.MaxValue);

        Missed(Enumerable.Range(0, Members)).ShouldBeEmpty();
    }

    [Theory]
    [MemberData(nameof(Types))]
    public void A_walk_misses_no_member_while_pages_merge(KeyType type)
    {
        // From the middle, so that neighbouring pages get their ids in either order.
        foreach (var i in Enumerable.Range(0, Members).OrderBy(static i => i * 7919 % Members))
            _keyspace.Write(NameOf(type, $"{i:D8}"), "12345678", (ulong)i + 1);
        Walk(steps: 15);
        foreach (var i in Enumerable.Range(0, Members).Where(static i => i % 10 != 0))
            _keyspace.Write(NameOf(type, $"{i:D8}"), null, ++_clock);
        _keyspace.CollectAll(_clock);
        Walk(int.MaxValue);

        Missed(Enumerable.Range(0, Members / 10).Select(static i => 10 * i)).ShouldBeEmpty();
    }

    [Fact]
    public void A_walk_misses_no_member_that_outlives_a_flush()
    {
        _keyspace.Fill(KeyType.Set, Members);
        Walk(steps: 3);
        _keyspace.Flush(new(new(Members - 50, new(1))));
        Walk(int.MaxValue);

        Missed(Enumerable.Range(Members - 50, 50)).ShouldBeEmpty();
    }

    [Fact]
    public void A_walk_ends_although_a_queue_grows_faster_than_it_goes()
    {
        _keyspace.Fill(KeyType.List, Members);
        var steps = 0;
        for (; !Walk(steps: 1) && steps < 100; steps++)
        {
            for (var i = 0; i < 300; i++)
                _keyspace.Write(NameOf(KeyType.List, $"{_clock:D8}"), "job", ++_clock);
        }

        steps.ShouldBeLessThan(100);
        Missed(Enumerable.Range(0, Members)).ShouldBeEmpty();
    }

    // Returns whether the walk has ended.
    private bool Walk(int steps)
    {
        var names = _names;
        do
            _cursor = _keyspace.ScanSlots(
                Slot.Of("k"u8) / Keyspace.SlotsPerPartition, SlotSet.All, _cursor, 1, ref names);
        while (_cursor != 0 && --steps > 0);
        return _cursor == 0;
    }

    private IEnumerable<int> Missed(IEnumerable<int> members) => members.Where(i => !_names.Seen.Contains($"{i:D8}"));

    private sealed record Names(HashSet<string> Seen) : IEntryVisitor
    {
        public void Visit(ReadOnlySpan<byte> key, in EntryView entry) =>
            Seen.Add(System.Text.Encoding.ASCII.GetString(StorageKey.Parse(key).Member));
    }
}
