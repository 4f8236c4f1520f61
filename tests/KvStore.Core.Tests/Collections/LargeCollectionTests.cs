using KvStore.Core.Storage;
using KvStore.Core.Tests.Storage;
using KvStore.Core.Versioning;
using static KvStore.Core.Tests.Collections.TestMembers;

namespace KvStore.Core.Tests.Collections;

/// <summary>Work on a large collection is done in slices, and its memory comes back.</summary>
public sealed class LargeCollectionTests : IDisposable
{
    private const int Members = 10_000;

    private readonly Keyspace _keyspace = new(hashSeed: 5);

    public void Dispose() => _keyspace.Dispose();

    [Theory]
    [InlineData(KeyType.Set)]
    [InlineData(KeyType.SortedSet)]
    [InlineData(KeyType.List)]
    public void A_deletion_takes_effect_at_once_and_frees_the_memory_in_slices(KeyType type)
    {
        using var reference = new Keyspace(hashSeed: 6);
        _keyspace.Fill(type, Members);
        _keyspace.Write(NameOf(type, "00000001"), null, Members + 1);
        var used = _keyspace.Memory.Used;

        foreach (var keyspace in new[] { _keyspace, reference })
        {
            keyspace.Write("k"u8.ToArray(), null, Members + 2);
            keyspace.Write(NameOf(type, "00000002"), "new", Members + 3).ShouldBe(ApplyOutcome.Applied);
        }

        _keyspace.Open().GetEnumerator().Texts().ShouldBe(["00000002=new"]);
        _keyspace.TryGet(NameOf(type, "00000003"), out _).ShouldBeFalse();
        (_keyspace.Digest(), _keyspace.Count, _keyspace.Live).ShouldBe((reference.Digest(), 2, 1));
        _keyspace.DerivedDigests().SequenceEqual(reference.KeptDigests()).ShouldBeTrue();
        _keyspace.Memory.Used.ShouldBeGreaterThan(used * 3 / 4);
        _keyspace.MemoryBytes.ShouldBeLessThan(reference.MemoryBytes + (used / 3));
        for (var slice = 0; slice < 25; slice++)
            _keyspace.Reclaim(budget: 1_000);
        _keyspace.MemoryBytes.ShouldBe(reference.MemoryBytes);
    }

    [Fact]
    public void A_scrub_finds_nothing_while_tables_grow_and_shrink_and_collections_are_dropped()
    {
        var clock = 1UL;
        for (var round = 0; round < 6; round++)
        {
            for (var i = 0; i < 3_000; i++)
            {
                _keyspace.Write(NameOf(KeyType.Set, $"{i}"), "", clock++);
                _keyspace.Scrub(buckets: 3);
            }
            _keyspace.Write("k"u8.ToArray(), null, clock++);
            for (var slice = 0; slice < 100 * (round % 3); slice++)
            {
                _keyspace.Reclaim(budget: 30);
                _keyspace.Scrub(buckets: 100);
            }
        }
        _keyspace.Scrub(int.MaxValue);

        _keyspace.Mismatches.ShouldBe(0);
    }

    [Fact]
    public void A_walk_visits_every_member_that_stays_while_the_table_grows_and_shrinks()
    {
        _keyspace.Fill(KeyType.List, 200);
        var (names, cursor, clock) = (new Names([]), 0UL, 1_000UL);
        for (var step = 0; step == 0 || cursor != 0; step++)
        {
            cursor = _keyspace.Scan(cursor, budget: 5, Keyspace.Everything, ref names);
            for (var i = 0; i < 200 && step % 60 < 40; i++)
                _keyspace.Write(NameOf(KeyType.List, $"x{step % 20}.{i}"), step % 60 < 20 ? "v" : null, clock++);
            _keyspace.CollectOldestMembers(clock, budget: 1_000);
            _keyspace.Reclaim(budget: 50);
        }

        names.Seen.Count(static name => name[0] != 'x').ShouldBe(200);
    }

    [Fact]
    public void A_queue_that_has_drained_is_as_small_as_a_new_one()
    {
        var empty = _keyspace.MemoryBytes;
        _keyspace.Fill(KeyType.List, Members);
        for (var i = 0; i < Members; i++)
            _keyspace.Write(NameOf(KeyType.List, $"{i:D8}"), null, (ulong)(Members + 1 + i));

        _keyspace.CollectOldestMembers(upToClock: Members + 100, budget: Members).ShouldBe(100);
        var slice = _keyspace.CollectOldestMembers(upToClock: 2 * Members, budget: 500);
        slice.ShouldBeInRange(400, 628);
        _keyspace.CollectOldestMembers(upToClock: 2 * Members, budget: 2 * Members).ShouldBe(Members - 100 - slice);
        _keyspace.Reclaim(budget: Members);

        _keyspace.MemoryBytes.ShouldBe(empty);
    }

    [Fact]
    public void A_collection_that_has_expired_is_gone_at_once_and_for_good_and_new_members_do_not_wait_for_it()
    {
        _keyspace.Fill(KeyType.SortedSet, Members, ownMs: 500);
        _keyspace.Members("k"u8, nowMs: 499, out var mayHaveExpired).ExpiresAtMs.ShouldBe(500);
        mayHaveExpired.ShouldBeFalse();

        _keyspace.ExpireMembers("k"u8, nowMs: 500).ShouldBe(0);
        (_keyspace.Open(nowMs: 499).Count, _keyspace.CountsOf(0).Keys).ShouldBe((0, 0));
        _keyspace.HasLapsed("k"u8).ShouldBeTrue();
        _keyspace.Write(NameOf(KeyType.SortedSet, "00000007"), "score 1.", Members + 1);
        _keyspace.Write(NameOf(KeyType.SortedSet, "new"), "score 2.", Members + 2);

        _keyspace.Members("k"u8, nowMs: 500, out mayHaveExpired).GetEnumerator().Texts()
            .ShouldBe(["00000007=score 1.", "new=score 2."]);
        mayHaveExpired.ShouldBeFalse();
        _keyspace.KeptDigests().SequenceEqual(_keyspace.DerivedDigests()).ShouldBeTrue();
        _keyspace.ExpireAll(nowMs: 500).ShouldBe(Members - 1);
        _keyspace.CollectAll(upToClock: Members).ShouldBe(Members - 1);
        (_keyspace.Count, _keyspace.CountsOf(0).Keys).ShouldBe((2, 1));
    }

    [Fact]
    public void A_renewal_that_arrives_after_a_collection_has_expired_has_its_members_fetched_again()
    {
        _keyspace.Fill(KeyType.List, Members, ownMs: 500);
        _keyspace.ExpireMembers("k"u8, nowMs: 500);
        var rule = new ExpiryRule(default, DeadlineMs: 900, FromClock: 1, SinceMs: 400).Write(new byte[16]);
        var renewal = new EntryView(new VersionStamp(Members + 1, new(1)), EntryKind.Value, 900, rule);
        _keyspace.Advance(501);
        _keyspace.Apply(new StorageKey(0, "k"u8).Expiry.ToArray(), renewal, out _, out _);

        _keyspace.ExpireAll(nowMs: 501);
        _keyspace.Missing.Now.ShouldBe(Members);
        _keyspace.Fill(KeyType.List, Members, ownMs: 500);

        (_keyspace.Open(nowMs: 501).Count, _keyspace.Open(nowMs: 501).ExpiresAtMs).ShouldBe((Members, 900));
        (_keyspace.Missing.Now, _keyspace.Count).ShouldBe((0, Members + 1));
    }

    [Fact]
    public void The_size_of_a_member_does_not_depend_on_the_length_of_its_key()
    {
        var key = new byte[500];
        var empty = _keyspace.MemoryBytes;
        for (var i = 1; i <= Members; i++)
            _keyspace.Write(new StorageKey(0, key, KeyType.Set, BitConverter.GetBytes(i)).ToArray(), "", (ulong)i);

        ((_keyspace.MemoryBytes - empty) / Members).ShouldBeLessThan(20);
    }

    private sealed record Names(HashSet<string> Seen) : IEntryVisitor
    {
        public void Visit(ReadOnlySpan<byte> key, in EntryView entry) =>
            Seen.Add(System.Text.Encoding.ASCII.GetString(StorageKey.Parse(key).Member));
    }
}
