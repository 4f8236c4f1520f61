using KvStore.Core;
using KvStore.Protocol.Peer;

namespace KvStore.Serving.Messaging;

/// <summary>
/// Collects published messages and keyspace events for the nodes of other groups. Each node gets only those that it has
/// a subscriber for, so the traffic grows with the subscribers and not with the cluster.
/// </summary>
/// <param name="subscriptions">Knows the subscribers of the other nodes.</param>
/// <param name="maxBytes">The size of a batch. A larger message travels alone.</param>
/// <param name="send">Sends a batch of encoded messages to a node.</param>
/// <param name="queued">Called when a message waits, so that the owner calls <see cref="Flush"/> soon.</param>
public sealed class GroupRelay(
    Subscriptions subscriptions, int maxBytes, Action<IncarnationId, byte[]> send, Action queued)
{
    private readonly Dictionary<IncarnationId, PublishedMessages.Collector> _nodes = [];

    /// <summary>The live nodes of other groups.</summary>
    internal Dictionary<IncarnationId, PublishedMessages.Collector>.KeyCollection Nodes => _nodes.Keys;

    /// <summary>Sets the live nodes of other groups.</summary>
    public void SetNodes(IReadOnlyCollection<IncarnationId> nodes)
    {
        ArgumentNullException.ThrowIfNull(nodes);
        foreach (var gone in _nodes.Keys.Except(nodes).ToList())
            _nodes.Remove(gone);
        foreach (var node in nodes.Where(node => !_nodes.ContainsKey(node)))
            _nodes.Add(node, new());
    }

    /// <summary>Queues a client's message for all nodes.</summary>
    public void Publish(bool isSharded, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message)
    {
        foreach (var node in _nodes.Keys)
            Add(node, new(isSharded, channel, message));
    }

    /// <summary>Sends the queued messages.</summary>
    public void Flush()
    {
        foreach (var (node, messages) in _nodes)
        {
            if (messages.Length > 0)
                send(node, messages.Take());
        }
    }

    /// <summary>Queues a message for one node, if it has a subscriber for it.</summary>
    internal void Add(IncarnationId node, PublishedMessage message)
    {
        if (!subscriptions.Peers.HasReceiver(node, message.IsSharded, message.Channel))
            return;
        var messages = _nodes[node];
        var sizeBytes = PublishedMessages.Collector.SizeOf(message.Channel, message.Content);
        if (messages.Length > 0 && messages.Length + sizeBytes > maxBytes)
            send(node, messages.Take());
        messages.Add(message);
        queued();
    }
}
