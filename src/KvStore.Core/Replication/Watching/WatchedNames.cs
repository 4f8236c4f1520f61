using KvStore.Core.Memory;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Watching;

/// <summary>Collects one page of distinct keys that have a prefix.</summary>
public sealed class WatchedNames(int database, byte[] prefix) : IKeyVisitor
{
    /// <summary>A few milliseconds of lookups on the store's thread.</summary>
    public const int MaxKeys = 4096;

    /// <summary>Keeps a page of long keys below a link's credit.</summary>
    private const int MaxBytes = 256 * 1024;

    private readonly HashSet<byte[]> _keys = new(BytesComparer.Instance);
    private int _bytes;

    /// <summary>The keys.</summary>
    public IReadOnlyCollection<byte[]> Keys => _keys;

    /// <summary>True once the page should end.</summary>
    public bool IsFull => _keys.Count >= MaxKeys || _bytes >= MaxBytes;

    /// <inheritdoc/>
    public void Visit(ReadOnlySpan<byte> key, KeyType type)
    {
        if (key.StartsWith(prefix) && _keys.Add(key.ToArray()))
            _bytes += key.Length;
    }

    internal void Add(in EntryRecord record)
    {
        var name = StorageKey.Parse(record.Key);
        if (record.Kind is not (RecordKind.Flush or RecordKind.Receipt) && name.Database == database)
            Visit(name.Key, name.Collection);
    }
}
