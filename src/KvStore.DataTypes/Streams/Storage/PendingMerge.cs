namespace KvStore.DataTypes.Streams.Storage;

/// <summary>
/// Merges the pending entries of several consumers by id, and then by consumer, without a copy of them. The group's own
/// list has that order too, but may disagree with the consumers' lists while a restore is unfinished.
/// </summary>
internal ref struct PendingMerge
{
    private readonly PendingList _pending;
    private readonly (int First, int End)[] _ranges;
    private readonly PriorityQueue<int, (UInt128 Id, int Consumer)> _next = new();
    private UInt128? _lastId;

    /// <summary>Begins before the first entry.</summary>
    /// <param name="pending">The entries of all consumers.</param>
    /// <param name="ranges">The indexes of each consumer's entries.</param>
    public PendingMerge(PendingList pending, (int First, int End)[] ranges)
    {
        _pending = pending;
        _ranges = ranges;
        for (var consumer = 0; consumer < ranges.Length; consumer++)
            Enqueue(consumer, ranges[consumer].First);
    }

    public int Index { get; private set; }

    /// <summary>Whether an earlier consumer has the same id.</summary>
    public bool IsRepeated { get; private set; }

    public bool MoveNext()
    {
        if (!_next.TryDequeue(out var index, out var head))
            return false;
        (Index, IsRepeated, _lastId) = (index, head.Id == _lastId, head.Id);
        Enqueue(head.Consumer, index + 1);
        return true;
    }

    private readonly void Enqueue(int consumer, int index)
    {
        if (index < _ranges[consumer].End)
            _next.Enqueue(index, (_pending[index].Id.Value, consumer));
    }
}
