using KvStore.Core;
using KvStore.Core.Memory;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;

namespace KvStore.Backup.Publishing;

/// <summary>Groups the records of one batch by key. A backup interleaves the members of collections.</summary>
internal sealed class KeyGroups
{
    private const int KeyBytes = 256;

    private readonly Dictionary<byte[], KeyEntries> _byName = new(BytesComparer.Instance);
    private readonly List<KeyEntries> _keys = [];
    private readonly Records _batch;
    private readonly long _expiredMs;
    private byte[] _name = [];

    // About how much memory the keys take.
    private long _bytes;

    private KeyGroups(Records batch, long expiredMs) => (_batch, _expiredMs) = (batch, expiredMs);

    /// <summary>The keys of records. A large one must be published before the next is taken.</summary>
    /// <param name="records">Values and deletions.</param>
    /// <param name="folder">Gets temporary files.</param>
    /// <param name="publisher">Limits the memory.</param>
    /// <param name="expiredMs">Values that have expired by then are left out, but their keys are not.</param>
    public static IEnumerable<KeyEntries> Of(Records records, string folder, KeyPublisher publisher, long expiredMs) =>
        KeyBatches.Of(records, folder).SelectMany(batch => new KeyGroups(batch, expiredMs).Read(publisher));

    private List<KeyEntries> Read(KeyPublisher publisher)
    {
        foreach (var block in _batch.Blocks)
        {
            for (var rest = block.Span; !rest.IsEmpty;)
                Add(EntryRecord.Read(ref rest, IncarnationId.None));
            publisher.RequireRoomFor(_bytes);
        }
        // A stage of a large key is in memory while it is sent.
        publisher.RequireRoomFor(Math.Min(_keys.Max(static key => (long?)key.Bytes) ?? 0, publisher.StageBytes));
        return _keys;
    }

    private void Add(scoped in EntryRecord record)
    {
        var name = StorageKey.Parse(record.Key).Owner.In(ref _name);
        if (!_byName.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(name, out var entries))
        {
            entries = new(name.ToArray(), _batch, _expiredMs);
            _byName.Add(entries.Name, entries);
            _keys.Add(entries);
            _bytes += KeyBytes;
        }
        _bytes -= entries.IsLarge ? 0 : entries.Bytes;
        entries.Add(record);
        _bytes += entries.IsLarge ? 0 : entries.Bytes;
    }
}
