using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Messages;

/// <summary>Asks the leader for its position, or a voter for its promise. The follower repeats it if need be.</summary>
public sealed record ReadQuestion(IncarnationId Replica, ulong Registry, long Number)
    : QuorumMessage(Replica, Registry, VersionStamp.None);

/// <summary>Answers a <see cref="ReadQuestion"/>. It promises nothing, and so needs no disk.</summary>
/// <param name="Replica">The sender.</param>
/// <param name="Registry">The registry that it knows.</param>
/// <param name="Term">Its own term if it sends a position, and otherwise the highest that it has promised.</param>
/// <param name="Asker">The process that asked. Its successor uses the same numbers.</param>
/// <param name="Number">As in the question.</param>
/// <param name="Votes">Whether the sender counts towards a majority.</param>
/// <param name="Position">Null unless the sender leads, and its position names all that it has.</param>
public sealed record ReadAnswer(
    IncarnationId Replica,
    ulong Registry,
    VersionStamp Term,
    IncarnationId Asker,
    long Number,
    bool Votes,
    ReadPosition? Position) : QuorumMessage(Replica, Registry, Term);

/// <summary>The leader's state at the instant at which a follower's reads take effect.</summary>
/// <param name="Applied">The mutations that the follower must have.</param>
/// <param name="Committed">The last committed mutation.</param>
/// <param name="Durable">The writes below consensus that a round has put on a majority's disks.</param>
/// <param name="NowMs">The time, which decides expiry.</param>
/// <param name="MapEpoch">The epoch of the slot map.</param>
/// <param name="HoldsReads">Reads of some collections wait there, for a blocked client's pop or a removal.</param>
public sealed record ReadPosition(
    VersionVector Applied, OriginMark Committed, VersionVector Durable, long NowMs, long MapEpoch, bool HoldsReads);
