using System.Diagnostics.CodeAnalysis;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Node.Clients;

namespace KvStore.Node.Shards;

/// <summary>
/// The batches that wait for room in the write window, in the order of self-clocked fair queueing: each connection gets
/// an equal share of the bytes. Light ones pass at once, on a reserve. It holds at most one batch for each connection.
/// </summary>
/// <param name="reserveBytes">The most that light batches write between two ticks.</param>
internal sealed class WriterQueue(long reserveBytes)
{
    private readonly PriorityQueue<ClientBatch, (long FinishBytes, long Order)> _waiting = new();
    private long _servedBytes;
    private long _passedBytes;
    private long _order;

    public int Count => _waiting.Count;

    public IEnumerable<ClientBatch> Batches => _waiting.UnorderedItems.Select(static item => item.Element);

    /// <summary>Holds a batch that writes, unless the reserve covers it.</summary>
    public bool TryHold(ClientBatch batch)
    {
        // A short command, such as a script, may write much. Its last run tells.
        var bytes = Math.Max(RequestBytes(batch), batch.WrittenBytes);
        if (bytes <= Math.Min(reserveBytes / WriteWindow.LightWrites, reserveBytes - _passedBytes))
        {
            _passedBytes += bytes;
            return false;
        }
        batch.HeldFor = HoldReason.WriteWindow;
        _waiting.Enqueue(batch, (_servedBytes + bytes, _order++));
        return true;
    }

    /// <summary>Renews the reserve, so that light writers also go on beside a peer that has just failed.</summary>
    public void Tick() => _passedBytes = 0;

    public bool TryTake([NotNullWhen(true)] out ClientBatch? batch)
    {
        if (!_waiting.TryDequeue(out batch, out var place))
            return false;
        (batch.HeldFor, _servedBytes) = (null, place.FinishBytes);
        return true;
    }

    private static long RequestBytes(ClientBatch batch)
    {
        var (commands, bytes) = (batch.Commands, batch.Session.QueuedBytes);
        for (var at = commands.Next; at < commands.Count; at++)
            bytes += commands.SizeOf(at);
        return bytes;
    }
}
