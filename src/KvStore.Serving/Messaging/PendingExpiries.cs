using KvStore.Core.Memory;
using KvStore.Core.Replication;
using KvStore.Core.Storage;

namespace KvStore.Serving.Messaging;

/// <summary>
/// Holds back each <c>expired</c> event until no renewal of its key can be in flight from a peer, and drops it if one
/// arrives. Used on the store's turn.
/// </summary>
/// <param name="replica">Only read, since it may be in the middle of a change.</param>
/// <param name="announce">Publishes the event of a storage key.</param>
internal sealed class PendingExpiries(Replica replica, Action<byte[]> announce)
{
    /// <summary>A node that is cut off, or has a peer with a slow clock, announces after this long.</summary>
    private const long MaxWaitMs = 60_000;

    /// <summary>Several seconds of the sweep at full speed. Beyond it the oldest event does not wait.</summary>
    private const long MaxBytes = 64 * 1024 * 1024;

    /// <summary>About the size of an event without its key.</summary>
    private const int OverheadBytes = 160;

    private readonly LinkedList<Expiry> _queue = [];
    private readonly Dictionary<byte[], LinkedListNode<Expiry>> _byKey = new(BytesComparer.Instance);
    private byte[] _name = [];
    private long _bytes;

    /// <summary>Notes that a string, or the last member of a collection, has expired.</summary>
    public void Add(ReadOnlySpan<byte> name)
    {
        if (Find(name) is not null)
            return;
        var key = OwnerOf(name).ToArray();
        if (replica.Status.Registry.Current.Count() <= 1)
        {
            announce(key);
            return;
        }
        var deadlineMs = replica.Data.Live.DeadlineOf(name) is > 0 and var knownMs ? knownMs : replica.NowMs;
        _byKey.Add(key, _queue.AddLast(new Expiry(key, deadlineMs, replica.ElapsedMs)));
        _bytes += key.Length + OverheadBytes;
        while (_bytes > MaxBytes)
            announce(Take(_queue.First!));
    }

    /// <summary>Drops the event of a key that has not expired after all.</summary>
    public void Cancel(ReadOnlySpan<byte> name)
    {
        if (Find(name) is { } pending)
            Take(pending);
    }

    /// <summary>Settles the event of a key that has a value again, before the event of that write.</summary>
    public void OnWritten(ReadOnlySpan<byte> name, in EntryView entry)
    {
        if (Find(name) is not { } pending)
            return;
        var key = Take(pending);
        // A peer that wrote before the deadline never saw the key expire.
        if (entry.Version.Incarnation == replica.Incarnation || entry.Version.UnixMs >= pending.Value.DeadlineMs)
            announce(key);
    }

    /// <summary>Announces the expiries that are settled, in the order in which they were found.</summary>
    public void Tick()
    {
        if (_queue.Count == 0)
            return;
        var settledMs = replica.Renewals.Advance();
        while (_queue.First is { } first
            && (first.Value.DeadlineMs <= settledMs || replica.ElapsedMs - first.Value.FoundMs >= MaxWaitMs))
            announce(Take(first));
    }

    private LinkedListNode<Expiry>? Find(ReadOnlySpan<byte> name) =>
        _queue.Count > 0 && _byKey.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(OwnerOf(name), out var pending)
            ? pending
            : null;

    private ReadOnlySpan<byte> OwnerOf(ReadOnlySpan<byte> name) =>
        StorageKey.NamesMember(name) ? StorageKey.Parse(name).Owner.In(ref _name) : name;

    private byte[] Take(LinkedListNode<Expiry> pending)
    {
        var key = pending.Value.Key;
        _queue.Remove(pending);
        _byKey.Remove(key);
        _bytes -= key.Length + OverheadBytes;
        return key;
    }

    private sealed record Expiry(byte[] Key, long DeadlineMs, long FoundMs);
}
