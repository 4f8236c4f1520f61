using KvStore.Core;
using KvStore.Core.Replication.Messages;

namespace KvStore.Serving.Messaging;

/// <summary>
/// Numbers the batches that this node publishes, and keeps them until each receiver has confirmed them. A receiver's
/// <see cref="CausalInbox"/> takes them only in order, so all after a lost one are sent again (go-back-N).
/// </summary>
/// <param name="send">Sends a message to a node.</param>
public sealed class MessageBacklog(Action<IncarnationId, PeerMessage> send)
{
    /// <summary>The most that is kept for one receiver. The members of the group share their batches.</summary>
    public const long MaxBytes = CausalInbox.MaxQueuedBytes;

    /// <summary>Nothing is kept for a node that has been away for this long.</summary>
    public const long MaxAbsenceMs = 60_000;

    private readonly Dictionary<IncarnationId, Receiver> _receivers = [];
    private long _lastOfGroup;
    private long _serial;

    // No number for another group is higher, so a node with a new incarnation goes on above its earlier ones.
    private long _lastOutside;

    /// <summary>True if it knows no other node, not even an absent one.</summary>
    public bool IsAlone => _receivers.Count == 0;

    /// <summary>The number of the next batch for the group.</summary>
    public long NextOfGroup => _lastOfGroup + 1;

    /// <summary>Notes the live nodes. A new one gets the batches from now on.</summary>
    public void SetNodes(IEnumerable<IncarnationId> members, IEnumerable<IncarnationId> outsiders, long nowMs)
    {
        ArgumentNullException.ThrowIfNull(members);
        ArgumentNullException.ThrowIfNull(outsiders);
        foreach (var receiver in _receivers.Values)
            receiver.IsLive = false;
        foreach (var member in members)
            Meet(member, isMember: true, nowMs);
        foreach (var outsider in outsiders)
            Meet(outsider, isMember: false, nowMs);
        if (_receivers.Count > CausalInbox.MaxNodes
            && _receivers.MinBy(static known => known.Value.LiveAtMs) is { Value.IsLive: false } oldest)
            _receivers.Remove(oldest.Key);
    }

    /// <summary>Numbers and keeps a batch that the caller sends to the whole group.</summary>
    public PublishedBatch AddForGroup(PublishedBatch batch)
    {
        ArgumentNullException.ThrowIfNull(batch);
        batch = batch with { Number = ++_lastOfGroup };
        foreach (var receiver in _receivers.Values)
        {
            if (receiver.IsMember)
                receiver.Add(batch);
        }
        return batch;
    }

    /// <summary>Numbers, keeps and sends a batch for a live node of another group.</summary>
    public void SendOutside(IncarnationId node, PublishedBatch batch)
    {
        ArgumentNullException.ThrowIfNull(batch);
        var receiver = _receivers[node];
        receiver.Add(batch = batch with { Number = receiver.Last + 1 });
        _lastOutside = Math.Max(_lastOutside, receiver.Last);
        send(node, batch);
    }

    /// <summary>Asks the nodes that may lack a batch. Call it about ten times a second.</summary>
    public void Tick(IncarnationId sender, IncarnationId replica, long nowMs)
    {
        foreach (var (node, receiver) in _receivers)
        {
            if (receiver.IsLive && (receiver.Confirmed < receiver.Last || !receiver.HasAnswered))
            {
                var mark = new PublishedMark(
                    sender, replica, receiver.IsMember, ++_serial, receiver.Confirmed, receiver.Dropped, receiver.Last);
                send(node, mark);
            }
            else if (!receiver.IsLive && nowMs - receiver.LiveAtMs >= MaxAbsenceMs)
            {
                receiver.DropThrough(receiver.Last);
            }
        }
    }

    /// <summary>Frees the batches that have arrived, and sends a window of the missing ones again.</summary>
    public void Receive(PublishedReceipt receipt)
    {
        ArgumentNullException.ThrowIfNull(receipt);
        if (!_receivers.TryGetValue(receipt.Receiver, out var receiver) || receipt.Received > receiver.Last)
            return;
        (receiver.Confirmed, receiver.HasAnswered) = (Math.Max(receiver.Confirmed, receipt.Received), true);
        receiver.DropThrough(receipt.Received);
        // An earlier mark was ahead of the repeated batches, which may still be on their way.
        if (!receipt.HasGap || receipt.Serial <= receiver.RepeatedAfter)
            return;
        receiver.RepeatedAfter = _serial;
        long bytes = 0;
        foreach (var batch in receiver.Batches.TakeWhile(_ => bytes < PeerLinks.WindowBytes))
        {
            bytes += CausalInbox.SizeOf(batch);
            send(receipt.Receiver, batch);
        }
    }

    private void Meet(IncarnationId node, bool isMember, long nowMs)
    {
        if (!_receivers.TryGetValue(node, out var receiver))
            _receivers.Add(node, receiver = new(isMember, isMember ? _lastOfGroup : _lastOutside));
        (receiver.IsLive, receiver.LiveAtMs) = (true, nowMs);
    }

    private sealed class Receiver(bool isMember, long start)
    {
        private long _bytes;

        public bool IsMember => isMember;

        /// <summary>Those after <see cref="Dropped"/>, up to <see cref="Last"/>.</summary>
        public Queue<PublishedBatch> Batches { get; } = new();

        public long Confirmed { get; set; } = start;

        public long Dropped => Last - Batches.Count;

        public long Last { get; private set; } = start;

        /// <summary>The serial of the last mark before it was last sent batches again.</summary>
        public long RepeatedAfter { get; set; }

        public bool HasAnswered { get; set; }

        public bool IsLive { get; set; }

        public long LiveAtMs { get; set; }

        public void Add(PublishedBatch batch)
        {
            Batches.Enqueue(batch);
            (Last, _bytes) = (batch.Number, _bytes + CausalInbox.SizeOf(batch));
            while (_bytes > MaxBytes)
                DropThrough(Batches.Peek().Number);
        }

        public void DropThrough(long number)
        {
            while (Batches.TryPeek(out var first) && first.Number <= number)
                _bytes -= CausalInbox.SizeOf(Batches.Dequeue());
        }
    }
}
