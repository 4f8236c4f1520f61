namespace KvStore.Core.Replication.Messages;

/// <summary>
/// Queues behind the data for a node, to find out whether that is still in flight. It is repeated until it is echoed.
/// </summary>
/// <param name="Replica">The sender.</param>
/// <param name="Number">Grows with each marker of the node that asks.</param>
/// <param name="IsEcho">True for the answer, which queues behind the data in the other direction.</param>
public sealed record Marker(IncarnationId Replica, long Number, bool IsEcho) : PeerMessage;
