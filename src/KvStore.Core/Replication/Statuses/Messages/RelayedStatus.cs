namespace KvStore.Core.Replication.Messages;

/// <summary>
/// Carries a status around a broken link, since collecting tombstones needs one of every registered replica. It is no
/// sign of life. It is repeated twice a second, so a loss only delays the collection.
/// </summary>
/// <param name="Replica">The sender, which hears both ends.</param>
/// <param name="Status">The last status of the other end.</param>
public sealed record RelayedStatus(IncarnationId Replica, ReplicaStatus Status) : PeerMessage;
