namespace KvStore.Core.Log;

/// <summary>Facts about a replica that no peer can supply, which are also stored apart from its log.</summary>
/// <param name="Replica">Its id, which differs from the folder's after a rebuild; none if unknown.</param>
/// <param name="LastEntry">The last number of consensus that it has applied or stored; null if unknown.</param>
public readonly record struct LogOwner(ReplicaId Replica, long? LastEntry);
