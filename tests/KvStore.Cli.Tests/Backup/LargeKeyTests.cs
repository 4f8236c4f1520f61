using KvStore.Backup;
using KvStore.Core.Replication.Backups;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Cli.Tests.Backup;

/// <summary>Replays random records of one key, in any order, with limits so low that the key is large.</summary>
public sealed class LargeKeyTests : IDisposable
{
    private const int MaxWeight = 1_500;
    private const long NowMs = FakeNode.StartMs;

    private static readonly byte[] Key = [(byte)'k'];
    private static readonly int Range = Slot.Of(Key) / RangeSet.SlotsPerRange;

    private static readonly KeyType[] Types =
        [KeyType.Hash, KeyType.Set, KeyType.SortedSet, KeyType.List, KeyType.Stream, KeyType.Chunks, KeyType.Module];

    private readonly string _folder = Directory.CreateTempSubdirectory("kv-parts-").FullName;
    private readonly CopyCut _cut = new(NowMs, VersionStamp.None, 1 << 20, PinTable.None, PinTable.None.Everything);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_key_in_parts_has_the_entries_of_the_whole_key()
    {
        var shown = new HashSet<KeyType>();
        for (var seed = 0; seed < 300; seed++)
        {
            var records = RecordsOf(new(seed));
            var whole = Replay(records, long.MaxValue);

            LargeKey.AllIn(records, _folder, MaxWeight).Count.ShouldBe(1);
            Replay(records, MaxWeight).ShouldBe(whole, $"seed {seed}");

            shown.UnionWith(whole.Select(static entry => entry.Type));
        }
        shown.ShouldBe([.. Types, KeyTypes.FieldDeadline, KeyType.None], ignoreOrder: true);
    }

    [Fact]
    public void No_part_is_heavier_than_the_limit_however_often_the_key_was_renewed()
    {
        using var spool = new Spool(_folder) { BufferBytes = int.MaxValue };
        for (var i = 1; i <= 5_000; i++)
        {
            Add(spool, RecordKind.Value, i, new(0, Key, KeyType.List, NameOf(i)), expiresAtMs: 0, [1]);
            Add(spool, RecordKind.Value, i, new StorageKey(0, Key).Expiry, NowMs + i, []);
        }

        var counts = LargeKey.AllIn(spool.Read(0), _folder, MaxWeight).Single().PartsOf(KeyType.List).Select(part =>
        {
            var count = 0;
            new Records(part, 0).ForEach((in _) => count++);
            return count;
        });

        // Beside the heaviest member and the last renewal.
        (counts.Max() - 2).ShouldBeLessThanOrEqualTo(MaxWeight / (int)Records.WeightOf(0));
    }

    private static byte[] NameOf(int number) => Chunks.NameOf(number, new byte[Chunks.NameBytes]).ToArray();

    private static void Add(
        Spool spool, RecordKind kind, int time, StorageKey name, long expiresAtMs, ReadOnlySpan<byte> value)
    {
        var version = new VersionStamp((ulong)(NowMs - 10_000 + time) << HybridClock.CounterBits, new(1));
        spool.Add(0, new EntryRecord(kind, version, VersionStamp.None, expiresAtMs, name.ToArray(), value));
    }

    private Records RecordsOf(Random random)
    {
        using var spool = new Spool(_folder) { IsOfLog = true, BufferBytes = int.MaxValue };
        var types = random.GetItems(Types, random.Next(1, 4));
        // Some streams have only what their readers have written.
        byte[] prefix = random.Next(2) == 0 ? [] : [StreamParts.Tag, .. new byte[StreamParts.Overhead]];
        foreach (var time in Enumerable.Range(1, 200).OrderBy(_ => random.Next()))
        {
            var (type, member) = (types[random.Next(types.Length)], NameOf(random.Next(60)));
            var name = new StorageKey(0, Key, type, type == KeyType.Stream ? [.. prefix, .. member] : member);
            var deadlineMs = random.Next(3) == 0 ? NowMs + random.Next(-5, 5) : 0;
            var value = BitConverter.GetBytes(random.NextInt64());
            switch (random.Next(200))
            {
                case 0:
                    Add(spool, RecordKind.Flush, time, name, expiresAtMs: 0, []);
                    break;
                case 1:
                    Add(spool, RecordKind.Deleted, time, name.Owner, expiresAtMs: 0, []);
                    break;
                case 2:
                    Add(spool, RecordKind.Value, time, name.Owner, deadlineMs, value);
                    break;
                case < 6:
                    Add(spool, RecordKind.Value, time, name.Expiry, deadlineMs, []);
                    break;
                case < 40 when type == KeyType.Hash:
                    Add(spool, RecordKind.Value, time, name.As(KeyTypes.FieldDeadline), deadlineMs, []);
                    break;
                case < 70:
                    Add(spool, RecordKind.Deleted, time, name, expiresAtMs: 0, []);
                    break;
                default:
                    // The chunks of a string share their deadline.
                    Add(spool, RecordKind.Value, time, name, type == KeyType.Chunks ? 0 : deadlineMs, value);
                    break;
            }
        }
        return spool.Read(0);
    }

    private List<(KeyType Type, string Text)> Replay(Records records, long maxWeight)
    {
        var collector = new Collector();
        using var replay = new BatchReplay(collector, _folder) { MaxKeyWeight = maxWeight };
        replay.Steps(_cut, Range, records).Sum().ShouldBePositive();
        return [.. collector.Entries.OrderBy(static entry => entry.Text, StringComparer.Ordinal)];
    }

    private sealed class Collector : IEntryVisitor
    {
        public List<(KeyType Type, string Text)> Entries { get; } = [];

        public void Visit(ReadOnlySpan<byte> key, in EntryView entry) => Entries.Add((
            StorageKey.Parse(key).Collection,
            $"{Convert.ToHexString(key)} {entry.Version} {entry.ExpiresAtMs} {Convert.ToHexString(entry.Value)}"));
    }
}
