using System.Text;
using KvStore.Core.Storage;
using KvStore.Core.Tests.Collections;
using KvStore.Core.Versioning;

namespace KvStore.Core.Tests.Storage;

/// <summary>A flush version that arrives after newer entries.</summary>
public sealed class OvertakenFlushTests
{
    private const int Writes = 20_000;

    [Theory]
    [InlineData(Writes - 1)]
    [InlineData(Writes - 500)]
    [InlineData(Writes / 10)]
    public void It_leaves_the_same_as_if_it_had_arrived_first(int clock)
    {
        var version = new VersionStamp((ulong)clock, new(1));
        using var early = new Keyspace(hashSeed: 1);
        using var late = new Keyspace(hashSeed: 2);
        early.Flush(new(version));
        Write(early);
        Write(late);
        var before = late.Count;
        late.Flush(new(version)).ShouldBe(before - early.Count);
        late.Digest().ShouldBe(early.Digest());
        late.DerivedDigests().ShouldBe(early.KeptDigests());
        (late.Live, late.CountsOf(0), late.CountsOf(1)).ShouldBe((early.Live, early.CountsOf(0), early.CountsOf(1)));
    }

    [Fact]
    public void It_finds_each_newer_entry_at_every_size_of_the_tables()
    {
        var random = new Random(1);
        for (var keys = 10; keys < 1_200; keys += random.Next(1, 40))
        {
            using var keyspace = new Keyspace(hashSeed: (ulong)keys);
            // One slot, so that one table has them all and is often in the middle of doubling.
            for (var i = 0; i < keys; i++)
                keyspace.Put($"{{a}}{i}", "old", clock: 1);
            string[] newer = [$"{{a}}{random.Next(keys)}", "{a}new"];
            foreach (var key in newer)
                keyspace.Put(key, "new", clock: 3);
            keyspace.Flush(new(new(2, new(1))));
            keyspace.Count.ShouldBe(newer.Length, $"{keys} keys");
        }
    }

    [Fact]
    public void It_finds_a_newer_entry_at_every_step_of_a_shrinking_table()
    {
        for (var seed = 0; seed < 200; seed++)
        {
            using var keyspace = new Keyspace(hashSeed: (ulong)seed);
            for (var i = 0; i < 200; i++)
                keyspace.Put($"{{a}}{i}", "old", clock: 1);
            for (var i = 5; i < 200; i++)
                keyspace.Delete($"{{a}}{i}", clock: 2);
            var collected = 0;
            keyspace.Collect(cursor: 0, buckets: int.MaxValue, upToClock: 2, expiredByMs: 0, ref collected);
            keyspace.Reclaim(budget: seed % 30);
            keyspace.Put("{a}new", "new", clock: 4);
            keyspace.Flush(new(new(3, new(1))));
            keyspace.Count.ShouldBe(1, $"seed {seed}");
        }
    }

    [Fact]
    public void With_few_newer_entries_it_returns_the_memory_and_reports_no_change_of_them()
    {
        using var keyspace = new Keyspace(hashSeed: 1);
        Write(keyspace);
        var (reserved, observer) = (keyspace.Memory.Reserved, new CountingObserver());
        keyspace.Changes.Subscribe(observer);
        keyspace.Flush(new(new(Writes - 100, new(1))));
        keyspace.Memory.Reserved.ShouldBeLessThan(reserved / 2);
        observer.Calls.ShouldBe(1);
        keyspace.Put("k", "v", Writes + 1);
        observer.Calls.ShouldBe(2);
    }

    [Fact]
    public void A_scan_of_a_newer_collection_that_is_in_progress_misses_no_member()
    {
        using var keyspace = new Keyspace(hashSeed: 1);
        Write(keyspace);
        keyspace.Fill(KeyType.Hash, 200, firstClock: Writes + 1);
        var seen = keyspace.Open().Page(cursor: 0, count: 100, out var cursor).Texts();
        keyspace.Flush(new(new(Writes, new(1))));
        while (cursor != 0)
            seen.AddRange(keyspace.Open().Page(cursor, count: 100, out cursor).Texts());
        seen.Distinct().Count().ShouldBe(200);
    }

    // Strings, hashes and their deletions in two databases.
    private static void Write(Keyspace keyspace)
    {
        var random = new Random(1);
        for (var clock = 1UL; clock <= Writes; clock++)
        {
            var (database, key) = (random.Next(2), Encoding.ASCII.GetBytes($"k{random.Next(4_000)}"));
            var name = random.Next(3) == 0
                ? new StorageKey(database, key).ToArray()
                : new StorageKey(database, key, KeyType.Hash, [(byte)random.Next(4)]).ToArray();
            var entry = random.Next(5) == 0
                ? new EntryView(new(clock, new(1)), EntryKind.Deleted, 0, [])
                : new EntryView(new(clock, new(1)), EntryKind.Value, random.Next(2) * 5_000, key);
            keyspace.Apply(name, entry, out _, out _);
        }
    }

    private sealed class CountingObserver : IChangeListener
    {
        public int Calls { get; private set; }

        public void OnChange(in Change change) => Calls++;
    }
}
