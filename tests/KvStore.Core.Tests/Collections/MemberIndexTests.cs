using KvStore.Core.Storage;
using KvStore.Core.Tests.Storage;
using static KvStore.Core.Tests.Collections.TestMembers;

namespace KvStore.Core.Tests.Collections;

/// <summary>The type and the order of a collection depend on its entries alone.</summary>
public sealed class MemberIndexTests
{
    private static readonly KeyType[] Types =
        [KeyType.Hash, KeyType.Set, KeyType.SortedSet, KeyType.List, KeyType.Stream];

    [Fact]
    public void Any_order_and_duplication_of_writes_gives_the_same_collection()
    {
        for (var seed = 1; seed <= 60; seed++)
        {
            var random = new Random(seed);
            var writes = RandomWrites(random, count: seed % 10 == 0 ? 6_000 : 200);
            var (type, expected) = Expected(writes);
            using var inOrder = new Keyspace(hashSeed: 1);
            using var shuffled = new Keyspace(hashSeed: 2);

            foreach (var write in writes)
                inOrder.Write(write.Name, write.Value, write.Clock);
            foreach (var write in writes.Concat(writes.Take(50)).OrderBy(_ => random.Next()))
                shuffled.Write(write.Name, write.Value, write.Clock);

            foreach (var keyspace in new[] { inOrder, shuffled })
            {
                var texts = keyspace.Open().GetEnumerator().Texts();
                keyspace.Open().Type.ShouldBe(type, $"seed {seed}");
                (type >= KeyType.SortedSet ? texts : [.. texts.Order(StringComparer.Ordinal)]).ShouldBe(expected);
                keyspace.KeptDigests().SequenceEqual(keyspace.DerivedDigests()).ShouldBeTrue($"seed {seed}");
            }
            (shuffled.Digest(), shuffled.Count, shuffled.Live)
                .ShouldBe((inOrder.Digest(), inOrder.Count, inOrder.Live));

            shuffled.Write("k"u8.ToArray(), null, clock: 1_000_000);
            shuffled.Reclaim(int.MaxValue);
            shuffled.CollectAll(upToClock: 1_000_000).ShouldBe(1);
            shuffled.Memory.Used.ShouldBe(0, $"seed {seed}");
        }
    }

    [Fact]
    public void A_member_of_the_losing_type_is_hidden_and_reported()
    {
        using var keyspace = new Keyspace(hashSeed: 1);
        keyspace.Write(NameOf(KeyType.List, "1"), "job", clock: 1);
        keyspace.TypeConflictOf(NameOf(KeyType.List, "1")).ShouldBeNull();

        keyspace.Write(NameOf(KeyType.Hash, "f"), "v", clock: 2);

        keyspace.TryRead(NameOf(KeyType.Hash, "f"), out _, out _).ShouldBeFalse();
        var (winner, loser) = keyspace.TypeConflictOf(NameOf(KeyType.Hash, "f")).ShouldNotBeNull();
        (winner.Clock, loser.Clock).ShouldBe((1UL, 2UL));
        keyspace.CountsOf(0).Keys.ShouldBe(1);
    }

    [Fact]
    public void A_scan_of_a_sorted_set_has_every_member_that_stays_although_scores_change()
    {
        using var keyspace = new Keyspace(hashSeed: 1);
        keyspace.Fill(KeyType.SortedSet, 500);
        var (seen, random, cursor, clock) = (new HashSet<string>(), new Random(3), 0UL, 1_000UL);
        do
        {
            seen.UnionWith(keyspace.Open().Page(cursor, 10, out cursor).Texts().Select(static text => text[..8]));
            for (var i = 0; i < 20; i++)
            {
                var score = $"{random.Next(500):D8}" + new string('x', random.Next(2) * 20);
                keyspace.Write(NameOf(KeyType.SortedSet, $"{random.Next(500):D8}"), score, clock++);
                keyspace.Write(NameOf(KeyType.SortedSet, $"newcomer{clock}"), score, clock++);
            }
        }
        while (cursor != 0);

        seen.Except(["newcomer"], StringComparer.Ordinal).Count().ShouldBe(500);
    }

    [Fact]
    public void A_name_with_a_padded_length_is_a_key_and_not_a_second_name_of_a_member() =>
        StorageKey.NamesMember([0xFF, 0x10, 0x81, 0x00, (byte)'k', (byte)'f']).ShouldBeFalse();

    private static List<Entry> RandomWrites(Random random, int count)
    {
        var types = random.GetItems(Types, 2);
        var keyAt = random.Next(2 * count);
        return
        [
            .. Enumerable.Range(1, count).Select(clock => clock == keyAt
                ? new Entry(KeyType.None, "", null, (ulong)clock)
                : new Entry(
                    types[random.Next(8) / 7],
                    $"m{random.Next(count / 2)}",
                    random.Next(3) == 0 ? null : $"{random.Next(20):D8}" + new string('x', random.Next(2) * 20),
                    (ulong)clock)),
        ];
    }

    private static (KeyType Type, List<string> Members) Expected(List<Entry> writes)
    {
        var live = writes.Skip(writes.FindLastIndex(static w => w.Type == KeyType.None) + 1)
            .GroupBy(static w => (w.Type, w.Member), static (_, all) => all.Last())
            .Where(static w => w.Value is not null)
            .ToList();
        var type = live.Select(static w => w.Type).DefaultIfEmpty().Max();
        var ordered = live.Where(w => w.Type == type)
            .OrderBy(w => type == KeyType.SortedSet ? w.Value![..8] : "", StringComparer.Ordinal)
            .ThenBy(w => type >= KeyType.SortedSet ? w.Member : w.Member + "=", StringComparer.Ordinal);
        return (type, [.. ordered.Select(static w => $"{w.Member}={w.Value}")]);
    }

    private sealed record Entry(KeyType Type, string Member, string? Value, ulong Clock)
    {
        public byte[] Name => NameOf(Type, Member);
    }
}
