namespace KvStore.Core.Replication.Messages;

/// <summary>
/// Asks a voter to answer once it has the sender's users and libraries, and no others, on disk. It is repeated with
/// each tick, so it may be lost.
/// </summary>
/// <param name="Replica">The sender.</param>
/// <param name="Registry">The hash of the registry of replicas, as in a <see cref="QuorumMessage"/>.</param>
/// <param name="Number">Grows with each confirmation that the sender begins.</param>
/// <param name="Definitions">The hash of its <see cref="DefinitionSet"/>.</param>
public sealed record DefinitionsQuestion(IncarnationId Replica, ulong Registry, long Number, ulong Definitions)
    : PeerMessage;

/// <summary>Answers a <see cref="DefinitionsQuestion"/>. If it is lost, the next question causes another.</summary>
public sealed record DefinitionsStored(IncarnationId Replica, ulong Registry, long Number) : PeerMessage;
