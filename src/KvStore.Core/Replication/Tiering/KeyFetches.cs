using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Tiering;

/// <summary>Reads the cold values of the next keys in a queue, so that the work on them blocks no client.</summary>
/// <param name="tier">The cold values.</param>
/// <param name="wake">Called when a wait ends, for an owner that does not look after each message.</param>
public sealed class KeyFetches(ColdTier tier, Action? wake = null)
{
    /// <summary>One batch of the disk. The values of a key beyond these bytes are read when they are used.</summary>
    private const int MaxKeys = 64;
    private const int MaxBytes = 2 << 20;

    /// <summary>Other reads may displace a batch's values before it has all. Then they are read when used.</summary>
    private const int MaxWaits = 16;

    private Wait? _wait;
    private int _waits;

    // The keys at the front of the queue that have been asked for.
    private int _keys;

    /// <summary>True while the first key must stay in the queue.</summary>
    public bool IsWaiting => _wait is { IsOver: false };

    /// <summary>Whether the first key may be taken now. If so, the caller must take it.</summary>
    /// <param name="queue">
    /// The storage keys, with null for one whose values are not needed. It is not enumerated while no value is cold.
    /// </param>
    /// <param name="fields">The fields of hashes that are needed; null for all values.</param>
    public bool MayTake(IEnumerable<byte[]?> queue, IReadOnlyCollection<byte[]>? fields = null)
    {
        // Reads end in any order, and a failed one then waits for a peer. So a batch is checked again after a wait.
        if (_wait is { IsOver: true })
            Await(++_waits < MaxWaits ? Fetch(queue.Take(_keys), fields) : null);
        else if (_keys == 0 && tier.IsInUse)
            Await(Fetch(queue.Take(MaxKeys), fields));
        if (_wait is not null)
            return false;
        (_keys, _waits) = (Math.Max(_keys - 1, 0), 0);
        return true;
    }

    private void Await(Wait? wait)
    {
        _wait = wait;
        if (wake is not null)
            wait?.Then(wake);
    }

    private Wait? Fetch(IEnumerable<byte[]?> keys, IReadOnlyCollection<byte[]>? fields)
    {
        var fetch = new ColdFetch(MaxBytes) { IsScan = true };
        _keys = 0;
        foreach (var key in keys.TakeWhile(_ => fetch.BytesLeft > 0))
        {
            _keys++;
            if (key is null || tier.BytesOf(key) == 0)
                continue;
            if (fields is null)
                tier.FetchAll(key, ref fetch);
            var owner = StorageKey.Parse(key);
            foreach (var field in fields ?? [])
                tier.Fetch(new StorageKey(owner.Database, owner.Key, KeyType.Hash, field).ToArray(), ref fetch);
        }
        return fetch.Wait;
    }
}
