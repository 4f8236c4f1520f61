using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Messages;

/// <summary>A message of <see cref="CopyWait"/>. A client waits for it, so it travels as those of links do.</summary>
/// <param name="Replica">The sender.</param>
public closed record CopyMessage(IncarnationId Replica) : PeerMessage;

/// <summary>
/// "Tell me when you have logged my mutations up to <paramref name="Number"/>." It follows those mutations, and is
/// repeated with each tick until a peer answers.
/// </summary>
public sealed record CopyRequest(IncarnationId Replica, long Number) : CopyMessage(Replica);

/// <summary>
/// "I have logged the mutations of <paramref name="Origin"/> up to <paramref name="Number"/>." If it is lost, the
/// request is repeated.
/// </summary>
public sealed record CopyConfirmation(IncarnationId Replica, IncarnationId Origin, long Number) : CopyMessage(Replica);

/// <summary>
/// Mutations for the peer that is about to be asked for their copy, ahead of their publication. If it is lost, that
/// publication brings them.
/// </summary>
public sealed record EarlyMutations(Mutations Mutations) : CopyMessage(Mutations.Origin);

/// <summary>
/// "Tell me when you have logged the stream of <paramref name="Term"/> up to <paramref name="Number"/>." Any replica
/// whose replies wait asks that, and repeats it with each tick.
/// </summary>
public sealed record CommitQuestion(IncarnationId Replica, VersionStamp Term, long Number) : CopyMessage(Replica)
{
    /// <inheritdoc/>
    public override byte SinceProtocol => ProtocolVersion.Terms;
}

/// <summary>
/// "I vote in <paramref name="Term"/>, have promised no later one, and have logged its stream up to
/// <paramref name="Number"/>." It counts only for a replica that knows the same <paramref name="Registry"/>.
/// </summary>
public sealed record CommitVote(IncarnationId Replica, VersionStamp Term, long Number, ulong Registry)
    : CopyMessage(Replica)
{
    /// <inheritdoc/>
    public override byte SinceProtocol => ProtocolVersion.Terms;
}
