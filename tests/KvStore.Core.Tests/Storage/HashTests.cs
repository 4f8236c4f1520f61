using System.Text;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Tests.Storage;

/// <summary>
/// Hashes as entries: fields that converge one by one, and what covers them, in any order of arrival.
/// </summary>
public sealed class HashTests : IDisposable
{
    private readonly Keyspace _keyspace = new(hashSeed: 5);

    public void Dispose() => _keyspace.Dispose();

    [Fact]
    public void Fields_hang_on_their_key_in_the_order_in_which_they_came()
    {
        foreach (var field in new[] { "name", "mail", "age" })
            Apply(Field("user", field), 1, field.ToUpperInvariant());

        Fields("user").ShouldBe(["name=NAME", "mail=MAIL", "age=AGE"]);
        _keyspace.CountMembers("user"u8).Live.ShouldBe(3);
        _keyspace.CountsOf(0).Keys.ShouldBe(1);
        _keyspace.Count.ShouldBe(3);
        _keyspace.TryGet("user"u8, out _).ShouldBeFalse();
    }

    [Fact]
    public void A_field_that_was_deleted_comes_back_as_the_last_and_costs_nothing_meanwhile()
    {
        for (var i = 1; i <= 4; i++)
            Apply(Field("user", "f" + i), (ulong)i);
        Apply(Field("user", "f1"), 5, kind: EntryKind.Deleted);
        Apply(Field("user", "f3"), 6, kind: EntryKind.Deleted);
        Fields("user").ShouldBe(["f2=v", "f4=v"]);
        _keyspace.CountMembers("user"u8).Live.ShouldBe(2);

        Apply(Field("user", "f1"), 7, "again");
        Fields("user").ShouldBe(["f2=v", "f4=v", "f1=again"]);
        Apply(Field("user", "f2"), 8, "in place");
        Fields("user").ShouldBe(["f2=in place", "f4=v", "f1=again"]);
    }

    [Fact]
    public void A_walk_over_keys_passes_the_fields_of_a_large_hash_in_one_call()
    {
        for (var i = 0; i < 1_500; i++)
            Apply(Field("large", "f" + i), (ulong)i + 1);
        Apply("{large}2"u8.ToArray(), 5_000);
        Apply(Key(1, "other"), 5_001);
        var keys = new KeyNames();
        _keyspace.ScanKeys(0, 10, database: 0, nowMs: 0, ref keys).ShouldBe(0UL);
        keys.Names.Order().ShouldBe(["large", "{large}2"]);
    }

    [Fact]
    public void Deleting_the_key_takes_the_older_fields_with_it_and_no_newer_ones()
    {
        Apply(Field("user", "old"), 1);
        Apply(Field("user", "new"), 5);

        Apply("user"u8.ToArray(), 3, kind: EntryKind.Deleted);

        Fields("user").ShouldBe(["new=v"]);
        Apply(Field("user", "late"), 2).ShouldBe(ApplyOutcome.Superseded);
        Apply(Field("user", "old"), 4).ShouldBe(ApplyOutcome.Applied);
        Fields("user").ShouldBe(["new=v", "old=v"]);
    }

    [Fact]
    public void A_string_hides_behind_newer_fields_and_takes_the_place_of_older_ones()
    {
        Apply(Field("k", "f"), 1);
        Apply("k"u8.ToArray(), 2, "text");
        _keyspace.TypeOfCollection("k"u8, 0).ShouldBe(KeyType.None);
        _keyspace.TryRead("k"u8, out _, out _).ShouldBeTrue();

        Apply(Field("k", "f"), 3);

        _keyspace.TypeOfCollection("k"u8, 0).ShouldBe(KeyType.Hash);
        _keyspace.TryRead("k"u8, out _, out _).ShouldBeFalse();
        _keyspace.CountsOf(0).Keys.ShouldBe(1);
    }

    [Fact]
    public void Fields_expire_and_the_hash_is_gone_with_the_last()
    {
        Apply(Field("k", "a"), 1, expiresAtMs: 100);
        Apply(Field("k", "b"), 2, expiresAtMs: 200);

        _keyspace.TypeOfCollection("k"u8, 150).ShouldBe(KeyType.Hash);
        Fields("k", nowMs: 150).ShouldBe(["b=v"]);
        _keyspace.TypeOfCollection("k"u8, 200).ShouldBe(KeyType.None);
        var expired = 0;
        for (var cursor = _keyspace.Expire(0, 1000, 200, ref expired); cursor != 0;)
            cursor = _keyspace.Expire(cursor, 1000, 200, ref expired);
        expired.ShouldBe(1, "the walk over the fields had found the other one");
        _keyspace.CountsOf(0).ShouldBe(default);
        var collected = 0;
        for (var cursor = _keyspace.Collect(0, 1000, ulong.MaxValue, 200, ref collected); cursor != 0;)
            cursor = _keyspace.Collect(cursor, 1000, ulong.MaxValue, 200, ref collected);
        collected.ShouldBe(2);
        _keyspace.Memory.Used.ShouldBe(0);
    }

    /// <summary>Whatever arrives in whatever order, and however often, the contents are the same.</summary>
    [Fact]
    public void The_order_of_arrival_does_not_matter()
    {
        for (var seed = 1; seed <= 400; seed++)
        {
            var random = new Random(seed);
            var entries = Enumerable.Range(1, 30).Select(clock => Draw(random, (ulong)clock)).ToArray();
            var expected = Contents(entries, seed);
            for (var i = 0; i < 5; i++)
            {
                random.Shuffle(entries);
                Contents([.. entries, .. entries[..10]], seed).ShouldBe(expected, $"seed {seed}");
            }
        }
    }

    /// <summary>
    /// All that is counted and linked on the way is what a look at the entries shows, and no memory is lost.
    /// </summary>
    [Fact]
    public void What_is_counted_is_what_is_there()
    {
        var random = new Random(7);
        for (var clock = 1UL; clock <= 20_000; clock++)
        {
            Apply(_keyspace, Draw(random, clock));
            var done = 0;
            if (clock % 100 == 0)
                _keyspace.Expire(0, 100, (long)clock, ref done);
            if (clock % 500 == 0)
                _keyspace.Collect(0, int.MaxValue, clock - 250, (long)clock, ref done);
            if (clock % 1_000 == 0)
                CountsAreRight((long)clock);
        }
        _keyspace.Flush(new(new(30_000, new(1))));
        var collected = 0;
        _keyspace.Collect(0, int.MaxValue, ulong.MaxValue, long.MaxValue, ref collected).ShouldBe(0UL);
        _keyspace.Count.ShouldBe(0);
        _keyspace.Memory.Used.ShouldBe(0);
    }

    private static Entry Draw(Random random, ulong clock)
    {
        var database = random.Next(8) == 0 ? 1 : 0;
        var key = "k" + random.Next(4);
        var expiresAtMs = random.Next(4) == 0 ? (long)clock + random.Next(200) : 0;
        var value = new byte[random.Next(60)];
        return random.Next(20) switch
        {
            < 3 => new(Key(database, key), EntryKind.Deleted, [], 0, clock),
            < 6 => new(Key(database, key), EntryKind.Value, value, expiresAtMs, clock),
            < 9 => new(Field(key, "f" + random.Next(6), database), EntryKind.Deleted, [], 0, clock),
            _ => new(Field(key, "f" + random.Next(6), database), EntryKind.Value, value, expiresAtMs, clock),
        };
    }

    private static string Contents(Entry[] entries, int seed)
    {
        using var keyspace = new Keyspace((ulong)seed);
        foreach (var entry in entries)
            Apply(keyspace, entry);
        while (!keyspace.Scrub(1_000))
            continue;
        keyspace.Mismatches.ShouldBe(0);
        return $"{keyspace.Digest():x} {keyspace.CountsOf(0)} {keyspace.CountsOf(1)}";
    }

    private void CountsAreRight(long nowMs)
    {
        for (var database = 0; database < 2; database++)
        {
            // Expired ones count until they are found: the beginning of time shows all.
            var keys = new KeyNames();
            for (var cursor = _keyspace.ScanKeys(0, 1000, database, long.MinValue + 1, ref keys); cursor != 0;)
                cursor = _keyspace.ScanKeys(cursor, 1000, database, long.MinValue + 1, ref keys);
            _keyspace.CountsOf(database).Keys.ShouldBe(keys.Names.Count, $"database {database} at {nowMs}");
            keys.Names.Distinct().Count().ShouldBe(keys.Names.Count);
        }
    }

    private List<string> Fields(string key, long nowMs = 0)
    {
        var fields = new FieldTexts();
        _keyspace.VisitMembers(Encoding.ASCII.GetBytes(key), nowMs, ref fields);
        return fields.Texts;
    }

    private ApplyOutcome Apply(
        byte[] name, ulong clock, string value = "v", EntryKind kind = EntryKind.Value, long expiresAtMs = 0)
    {
        var bytes = kind == EntryKind.Value ? Encoding.ASCII.GetBytes(value) : [];
        return Apply(_keyspace, new(name, kind, bytes, expiresAtMs, clock));
    }

    private static ApplyOutcome Apply(Keyspace keyspace, Entry entry)
    {
        var version = new VersionStamp(entry.Clock, new(1));
        var view = new EntryView(version, entry.Kind, entry.ExpiresAtMs, entry.Value);
        return keyspace.Apply(entry.Name, view, out _, out _);
    }

    private static byte[] Key(int database, string key) => Name(KeyType.None, database, key, "");

    private static byte[] Field(string key, string field, int database = 0) =>
        Name(KeyType.Hash, database, key, field);

    private static byte[] Name(KeyType kind, int database, string key, string field) =>
        new StorageKey(database, Encoding.ASCII.GetBytes(key), kind, Encoding.ASCII.GetBytes(field)).ToArray();

    private sealed record Entry(byte[] Name, EntryKind Kind, byte[] Value, long ExpiresAtMs, ulong Clock);

    private readonly struct FieldTexts() : IEntryVisitor
    {
        public List<string> Texts { get; } = [];

        public void Visit(ReadOnlySpan<byte> key, in EntryView entry) =>
            Texts.Add($"{Encoding.ASCII.GetString(key)}={Encoding.ASCII.GetString(entry.Value)}");
    }

    private readonly struct KeyNames() : IKeyVisitor
    {
        public List<string> Names { get; } = [];

        public void Visit(ReadOnlySpan<byte> key, KeyType type) => Names.Add(Encoding.ASCII.GetString(key));
    }
}
