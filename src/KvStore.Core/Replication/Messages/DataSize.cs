namespace KvStore.Core.Replication.Messages;

/// <summary>
/// A replica that has stopped loading for lack of room sends this twice a second, and each serving peer answers with
/// its own. So it learns when the data fits again. If one is lost, the next says the same.
/// </summary>
/// <param name="Replica">The sender.</param>
/// <param name="Bytes">The size of its keyspace, cold values included.</param>
/// <param name="HasStopped">True in the question.</param>
public sealed record DataSize(IncarnationId Replica, long Bytes, bool HasStopped) : PeerMessage;
