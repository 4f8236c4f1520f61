namespace KvStore.Core.Replication.Messages;

/// <summary>
/// "Sync your log once it has these mutations, and tell me", for WAITAOF. If it is lost, the client waits for the
/// peer's periodic sync and status.
/// </summary>
/// <param name="Replica">The sender.</param>
/// <param name="Position">The mutations. Its clocks mean nothing.</param>
public sealed record LogSyncRequest(IncarnationId Replica, VersionVector Position) : PeerMessage;

/// <summary>The answer: what the sender has on its disk. If it is lost, its next status says the same.</summary>
/// <param name="Replica">The sender.</param>
/// <param name="Synced">As in its status.</param>
public sealed record LogSynced(IncarnationId Replica, VersionVector Synced) : PeerMessage;
