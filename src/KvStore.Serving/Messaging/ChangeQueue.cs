using KvStore.Core.Memory;
using KvStore.Core.Replication.Messages;

namespace KvStore.Serving.Messaging;

/// <summary>
/// The items that one peer has yet to be sent, oldest change first. An item is queued once however often it changes,
/// because its value is read when it is sent.
/// </summary>
internal sealed class ChangeQueue
{
    /// <summary>The memory of a queued item beside its name, roughly.</summary>
    private const int EntryBytes = 96;

    private readonly Queue<(Key Key, long Change)> _order = new();
    private readonly HashSet<Key> _queued = [];

    /// <summary>The oldest change that is queued; <see cref="long.MaxValue"/> if there is none.</summary>
    public long OldestChange => _order.TryPeek(out var first) ? first.Change : long.MaxValue;

    /// <summary>The memory of the queued changes. The first full copy is left out: the state bounds it.</summary>
    public long SizeBytes { get; private set; }

    /// <summary>Queues an item, with change 0 as part of the first full copy.</summary>
    public void Add(SharedKind kind, byte[] name, long change)
    {
        if (!_queued.Add(new Key(kind, name)))
            return;
        _order.Enqueue((new Key(kind, name), change));
        if (change > 0)
            SizeBytes += name.Length + EntryBytes;
    }

    public bool TryPeek(out SharedKind kind, out byte[] name)
    {
        var found = _order.TryPeek(out var first);
        (kind, name) = first.Key;
        return found;
    }

    public void RemoveFirst()
    {
        var (key, change) = _order.Dequeue();
        _queued.Remove(key);
        if (change > 0)
            SizeBytes -= key.Name.Length + EntryBytes;
    }

    private readonly record struct Key(SharedKind Kind, byte[] Name)
    {
        public bool Equals(Key other) => Kind == other.Kind && BytesComparer.Instance.Equals(Name, other.Name);

        public override int GetHashCode() => BytesComparer.Instance.GetHashCode(Name) + (int)Kind;
    }
}
