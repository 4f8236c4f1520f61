using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;

namespace KvStore.Core.TestKit;

/// <content>What becomes of the messages under way.</content>
internal sealed partial class ReplicaCluster
{
    /// <summary>Hands a message to a replica, or to its owner.</summary>
    public Action<Replica, PeerMessage> Receives { get; set; } = static (replica, message) => replica.Receive(message);

    /// <summary>The running process that has or had an id; null for none. A deposed leader takes a new id.</summary>
    public Replica? ProcessOf(IncarnationId id) => _replicas.GetValueOrDefault(id)
        ?? (_former.TryGetValue(id, out var replica) && _replicas.ContainsValue(replica) ? replica : null);

    /// <summary>Loses all messages between some processes and the others, whatever ids they take.</summary>
    public void Split(params Replica[] side) =>
        Loses = (from, to, _) => side.Contains(ProcessOf(from)) != side.Contains(ProcessOf(to));

    public void Deliver(int index, bool keep = false)
    {
        var (_, to, message) = UnderWay[index];
        if (!keep)
            UnderWay.RemoveAt(index);
        if (ProcessOf(to) is { } replica)
            Turn(replica, r => Receives(r, message));
    }

    /// <summary>Delivers the first message of a kind that is under way to a replica, and nothing else.</summary>
    public void DeliverFirst<TMessage>(Replica to)
        where TMessage : PeerMessage =>
        Deliver(UnderWay.FindIndex(m => m.To == to.Incarnation && m.Message is TMessage));

    /// <summary>Delivers in order until a message of a kind is under way.</summary>
    public void DeliverUntil<TMessage>()
        where TMessage : PeerMessage
    {
        while (!UnderWay.Exists(static m => m.Message is TMessage))
            Deliver(0);
    }

    /// <summary>Delivers everything in order, with what that causes.</summary>
    public void DeliverAll()
    {
        for (var delivered = 0; UnderWay.Count > 0; delivered++)
        {
            if (delivered >= 200_000)
            {
                var left = UnderWay.Select(static m => $"{m.From:x} {m.Message.GetType().Name} {m.To:x}");
                throw new InvalidOperationException($"Messages cause messages without end: {string.Join(", ", left)}");
            }
            Deliver(0);
        }
    }
}
