using KvStore.Core.Storage;

namespace KvStore.Backup;

/// <summary>
/// Counts the keys among the entries of a backup, in which each member of a collection is an entry. A backup is ordered
/// by partition, so only the collections of one partition are remembered.
/// </summary>
public sealed class KeyCounter
{
    private readonly HashSet<ulong> _collections = [];
    private byte[] _name = [];
    private int _partition;

    /// <summary>The keys so far.</summary>
    public long Count { get; private set; }

    /// <summary>Counts the next entry.</summary>
    public void Add(ReadOnlySpan<byte> storageKey)
    {
        var name = StorageKey.Parse(storageKey);
        if (!name.IsMember || IsNewCollection(name.Owner.In(ref _name)))
            Count++;
    }

    private bool IsNewCollection(ReadOnlySpan<byte> key)
    {
        var partition = Slot.Of(key) / Keyspace.SlotsPerPartition;
        if (partition != _partition)
            _collections.Clear();
        _partition = partition;
        return _collections.Add(StorageKey.Hash(key, seed: 1));
    }
}
