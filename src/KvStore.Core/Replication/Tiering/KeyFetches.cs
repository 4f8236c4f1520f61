using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Tiering;

/// <summary>Reads the cold values of the next keys in a queue, so that the work on them blocks no client.</summary>
public sealed class KeyFetches(ColdTier tier)
{
    /// <summary>One batch of the disk. The values of a key beyond these bytes are read when they are used.</summary>
    private const int MaxKeys = 64;
    private const int MaxBytes = 2 << 20;

    private Wait? _wait;
    private int _fetchedKeys;

    /// <summary>True while the first key must stay in the queue.</summary>
    public bool IsWaiting => _wait is { IsOver: false };

    /// <summary>Whether the first key may be taken now. If so, the caller must take it.</summary>
    /// <param name="queue">The storage keys, which are not enumerated while no value is cold.</param>
    /// <param name="fields">The fields of hashes that are needed; null for all values.</param>
    public bool MayTake(IEnumerable<byte[]> queue, IReadOnlyCollection<byte[]>? fields = null)
    {
        if (_fetchedKeys == 0 && tier.IsInUse)
            Fetch(queue, fields);
        if (IsWaiting)
            return false;
        _fetchedKeys = Math.Max(_fetchedKeys - 1, 0);
        return true;
    }

    private void Fetch(IEnumerable<byte[]> queue, IReadOnlyCollection<byte[]>? fields)
    {
        var fetch = new ColdFetch(MaxBytes) { IsScan = true };
        foreach (var key in queue)
        {
            var owner = StorageKey.Parse(key);
            if (fields is null)
                tier.FetchAll(key, ref fetch);
            foreach (var field in fields is not null && tier.BytesOf(key) > 0 ? fields : [])
                tier.Fetch(new StorageKey(owner.Database, owner.Key, KeyType.Hash, field).ToArray(), ref fetch);
            if (++_fetchedKeys == MaxKeys || fetch.BytesLeft <= 0)
                break;
        }
        _wait = fetch.Wait;
    }
}
