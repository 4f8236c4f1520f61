namespace KvStore.Core.Replication.Sharding;

/// <summary>
/// Sends messages that may also be for this replica, so that it plays each role through the same code as its peers.
/// </summary>
internal sealed class GroupOutbox(ReplicaContext context)
{
    /// <summary>The messages to this replica. They are handled before the turn ends.</summary>
    public Queue<GroupMessage> Loopback { get; } = new();

    public void Send(IncarnationId to, GroupMessage message)
    {
        if (to == context.Identity.Incarnation)
            Loopback.Enqueue(message);
        else
            context.Outbox.SendAtOnce(to, message);
    }

    public void SendToOwnGroup(GroupMessage message)
    {
        Loopback.Enqueue(message);
        context.Outbox.BroadcastAtOnce(message);
    }

    public void SendToAllGroups(GroupMessage message)
    {
        Loopback.Enqueue(message);
        context.Outbox.Announce(message);
    }
}
