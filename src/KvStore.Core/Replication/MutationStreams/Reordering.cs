namespace KvStore.Core.Replication.MutationStreams;

/// <summary>
/// Keeps a leader's messages that have overtaken others until the gap is filled. Applied at once, they could show a
/// later write without an earlier one, and would have to be dropped if the leader's stream ended in that gap.
/// </summary>
internal sealed class Reordering
{
    /// <summary>A replica that is further behind takes what it gets, or its gap might never close under load.</summary>
    private const long MaxBytes = 16 * 1024 * 1024;

    /// <summary>The objects that hold a message, roughly.</summary>
    private const int OverheadBytes = 160;

    private readonly PriorityQueue<Mutations, long> _waiting = new();
    private long _bytes;

    /// <summary>The origin of the waiting messages; none if there are none.</summary>
    public IncarnationId Origin => _waiting.TryPeek(out var first, out _) ? first.Origin : IncarnationId.None;

    /// <summary>Adds a message. Those of an earlier leader are dropped, and fetched again if they count.</summary>
    public void Add(Mutations message)
    {
        if (message.Origin != Origin)
            Clear();
        _waiting.Enqueue(message, message.First);
        _bytes += SizeOf(message);
    }

    /// <summary>Takes the first message if no gap precedes it, or if too many wait; null otherwise.</summary>
    public Mutations? Take(long applied)
    {
        if (!_waiting.TryPeek(out var first, out _) || (first.First > applied + 1 && _bytes <= MaxBytes))
            return null;
        _bytes -= SizeOf(first);
        return _waiting.Dequeue();
    }

    public void Clear()
    {
        _waiting.Clear();
        _bytes = 0;
    }

    private static long SizeOf(Mutations message) => message.Records.Length + OverheadBytes;
}
