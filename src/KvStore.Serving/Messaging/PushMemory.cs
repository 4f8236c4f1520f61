using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Messaging;

/// <summary>
/// Counts queued messages, invalidations and lines of MONITOR in the <see cref="MemoryBudget"/>. Nobody waits for a
/// subscriber, so this memory is freed by disconnecting those that are furthest behind. Used on the store's turn.
/// </summary>
/// <param name="budget">The budget.</param>
/// <param name="clients">Returns the node's connections.</param>
public sealed class PushMemory(MemoryBudget budget, Func<IEnumerable<ClientSession>> clients)
{
    private readonly Action<long> _count = budget.AddPushes;

    // For each format, since the readers of a message come one after the other.
    private readonly CountedPush?[] _last = new CountedPush?[3];

    // One connection's own limit keeps its meaning, even if it is above the node's.
    private long _queueLimitBytes;

    internal bool IsExhausted => budget.PushBytes > Math.Max(budget.DangerBytes, _queueLimitBytes);

    /// <summary>The connections whose pushes count, the furthest behind first.</summary>
    internal IEnumerable<ClientSession> Behind => clients()
        .Where(static client => client.Pushes?.HeldBytes > ReplyBuffer.RetainedBytes)
        .OrderByDescending(static client => client.Pushes!.HeldBytes);

    /// <summary>Queues a push; false if that exceeds the connection's own limit.</summary>
    internal bool TryAdd(PushQueue queue, ReplyFormat format, byte[] message)
    {
        if (queue.Bytes + message.Length <= ReplyBuffer.RetainedBytes)
            return queue.TryAdd(message);
        ref var last = ref _last[(int)format];
        if (last is null || last.Message != message)
            last = new(message, _count);
        _queueLimitBytes = queue.MaxBytes;
        return queue.TryAddCounted(last);
    }
}
