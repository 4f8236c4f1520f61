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
/// The leader asks a voter to log the stream of <paramref name="Term"/> up to <paramref name="Number"/>, or a follower
/// asks the leader whether that is committed. It is repeated with each tick.
/// </summary>
public sealed record CommitQuestion(IncarnationId Replica, VersionStamp Term, long Number) : CopyMessage(Replica)
{
    /// <inheritdoc/>
    public override byte SinceProtocol => ProtocolVersion.Terms;
}

/// <summary>
/// From the leader: the stream of <paramref name="Term"/> is committed up to <paramref name="Number"/>. From a voter:
/// it has logged that much, and has promised no later term. That counts only under its <paramref name="Registry"/>.
/// </summary>
public sealed record CommitAnswer(IncarnationId Replica, VersionStamp Term, long Number, ulong Registry)
    : CopyMessage(Replica)
{
    /// <inheritdoc/>
    public override byte SinceProtocol => ProtocolVersion.Terms;
}
