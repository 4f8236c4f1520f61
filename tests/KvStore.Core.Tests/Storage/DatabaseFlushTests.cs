using System.Text;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.Undo;
using KvStore.Core.Versioning;

namespace KvStore.Core.Tests.Storage;

/// <summary>The flush version of one database, in one keyspace.</summary>
public sealed class DatabaseFlushTests
{
    private const int Writes = 6_000;

    private static readonly int[] Databases = [0, 1, 15, 700];

    public static TheoryData<int> Seeds { get; } = [.. Enumerable.Range(0, 16)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Flushes_and_writes_merge_in_any_order(int seed)
    {
        var random = new Random(seed);
        var writes = Draw(random, large: Databases[seed % Databases.Length]);
        FlushBound[] flushes =
        [
            new(Version(random.Next(Writes / 10))),
            new(Version(Writes - random.Next(100)), Databases[seed % Databases.Length]),
            .. Databases.Select(database => new FlushBound(Version(random.Next(Writes)), database)),
        ];
        using var early = new Keyspace(hashSeed: 1);
        using var late = new Keyspace(hashSeed: 2);

        Array.ForEach(flushes, flush => early.Flush(flush));
        Write(early, writes);
        Write(late, writes);
        random.Shuffle(flushes);
        Array.ForEach(flushes, flush => late.Flush(flush));

        (late.Flushes, late.Digest(), late.Count).ShouldBe((early.Flushes, early.Digest(), early.Count));
        late.DerivedDigests().ShouldBe(early.KeptDigests());
        late.UsedDatabases().ShouldBe(early.UsedDatabases());
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void It_leaves_exactly_the_other_databases_and_a_running_walk_finds_them_all(int seed)
    {
        var (random, database) = (new Random(seed), Databases[seed % Databases.Length]);
        using var keyspace = new Keyspace(hashSeed: (ulong)seed);
        Write(keyspace, Draw(random, database));
        var others = NamesIn(keyspace).Where(name => DatabaseOf(name) != database).ToHashSet(StringComparer.Ordinal);
        var (seen, partition) = (new Names([]), Slot.Of("{a}"u8) / Keyspace.SlotsPerPartition);
        var cursor = keyspace.ScanSlots(partition, SlotSet.All, 0, random.Next(1, Writes / 2), ref seen);
        var undo = new UndoLog(keyspace);

        undo.Begin();
        keyspace.TryFlush(new(Version(Writes + 1), database)).ShouldBeTrue();
        undo.Commit();

        while (cursor != 0)
            cursor = keyspace.ScanSlots(partition, SlotSet.All, cursor, 100, ref seen);
        NamesIn(keyspace).ShouldBe(others, ignoreOrder: true);
        others.Except(seen.Found, StringComparer.Ordinal).ShouldBeEmpty();
    }

    [Fact]
    public void A_rollback_brings_back_the_entries_and_the_flush_versions()
    {
        using var keyspace = new Keyspace(hashSeed: 1);
        Write(keyspace, Draw(new(1), large: 0));
        var (digest, undo) = (keyspace.Digest(), new UndoLog(keyspace));

        undo.Begin();
        keyspace.TryFlush(new(Version(Writes + 1), Database: 1)).ShouldBeTrue();
        keyspace.Put("{a}k1", "new", Writes + 2);
        undo.RollBack(nowMs: 0);

        (keyspace.Digest(), keyspace.Flushes).ShouldBe((digest, FlushVersions.None));
    }

    [Fact]
    public void The_digest_tells_a_flush_of_one_database_from_that_of_another()
    {
        var digests = ((int?[])[null, 0, 1]).Select(static database =>
        {
            using var keyspace = new Keyspace(hashSeed: 1);
            keyspace.Flush(new(Version(1), database));
            return keyspace.Digest();
        });

        digests.ShouldBeUnique();
    }

    private static VersionStamp Version(int clock) => new((ulong)clock, new(2));

    private static int DatabaseOf(string name) => StorageKey.DatabaseOf(Encoding.Latin1.GetBytes(name));

    // All in one slot, whose table is then large enough for its cells to count. Each database has a large hash.
    private static List<(byte[] Name, EntryKind Kind)> Draw(Random random, int large)
    {
        return [.. Enumerable.Range(0, Writes).Select(_ => (Name(), Kind()))];

        EntryKind Kind() => random.Next(8) == 0 ? EntryKind.Deleted : EntryKind.Value;

        byte[] Name()
        {
            var database = random.Next(6) > 0 ? large : Databases[random.Next(Databases.Length)];
            var key = Encoding.ASCII.GetBytes($"{{a}}k{random.Next(Writes)}");
            return random.Next(5) switch
            {
                < 2 => new StorageKey(database, key).ToArray(),
                < 3 => new StorageKey(database, key, KeyType.Set, [(byte)random.Next(4)]).ToArray(),
                _ => new StorageKey(database, "{a}hash"u8, KeyType.Hash, [.. key, .. new byte[60]]).ToArray(),
            };
        }
    }

    private static void Write(Keyspace keyspace, List<(byte[] Name, EntryKind Kind)> writes)
    {
        foreach (var (index, (name, kind)) in writes.Index())
            keyspace.Apply(name, new(new((ulong)index + 1, new(1)), kind, 0, []), out _, out _);
    }

    private static List<string> NamesIn(Keyspace keyspace)
    {
        var names = new Names([]);
        keyspace.Scan(0, int.MaxValue / 16, Keyspace.Everything, ref names);
        return names.Found;
    }

    private readonly record struct Names(List<string> Found) : IEntryVisitor
    {
        public void Visit(ReadOnlySpan<byte> key, in EntryView entry) => Found.Add(Encoding.Latin1.GetString(key));
    }
}
