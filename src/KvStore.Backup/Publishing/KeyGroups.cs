using KvStore.Core.Memory;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;

namespace KvStore.Backup.Publishing;

/// <summary>Groups the records of one range by key. A backup interleaves the members of collections.</summary>
internal sealed class KeyGroups
{
    private const int KeyBytes = 256;

    private readonly Dictionary<byte[], KeyEntries> _byName = new(BytesComparer.Instance);
    private readonly List<KeyEntries> _keys = [];
    private byte[] _name = [];

    /// <summary>The keys, in the order of their first records.</summary>
    public IReadOnlyList<KeyEntries> Keys => _keys;

    /// <summary>About how much memory the records take.</summary>
    public long Bytes { get; private set; }

    /// <summary>The entries of the key that a storage key belongs to.</summary>
    public KeyEntries Of(scoped ReadOnlySpan<byte> entryName)
    {
        var name = StorageKey.Parse(entryName).Owner.In(ref _name);
        if (_byName.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(name, out var entries))
            return entries;
        entries = new(name.ToArray());
        _byName.Add(entries.Name, entries);
        _keys.Add(entries);
        Bytes += KeyBytes;
        return entries;
    }

    public void Add(scoped in EntryRecord record)
    {
        Of(record.Key).Add(record);
        Bytes += EntryRecord.MaxSize(record.Key.Length, record.Value.Length);
    }
}
