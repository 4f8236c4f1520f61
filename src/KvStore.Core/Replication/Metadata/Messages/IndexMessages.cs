using System.Runtime.InteropServices;

namespace KvStore.Core.Replication.Messages;

/// <summary>The hash of a numbered subtree of the sender's <see cref="IndexTree"/>.</summary>
[StructLayout(LayoutKind.Auto)]
public readonly record struct IndexDigest(int Node, ulong Hash);

/// <summary>
/// Changes of indexes and aliases, which their author sends to all. If it is lost, the next status starts a pull.
/// </summary>
/// <param name="Replica">The sender.</param>
/// <param name="Lineage">That of its slot map; 0 without one.</param>
/// <param name="Changes">To be merged.</param>
public sealed record IndexUpdate(IncarnationId Replica, ulong Lineage, IndexTree Changes) : PeerMessage;

/// <summary>Asks for those of some subtrees that differ. If it or its answer is lost, the pull starts again.</summary>
public sealed record IndexRequest(IncarnationId Replica, IReadOnlyList<IndexDigest> Subtrees) : PeerMessage
{
    /// <summary>Identifies a step of a pull. A retry has the same number.</summary>
    public long Number { get; init; }
}

/// <summary>Answers an <see cref="IndexRequest"/>.</summary>
/// <param name="Update">The entries of some of the subtrees.</param>
/// <param name="Rest">Covers the other subtrees that differ.</param>
/// <param name="IsServing">Whether the sender serves, and so has caught up itself.</param>
public sealed record IndexAnswer(IndexUpdate Update, IReadOnlyList<IndexDigest> Rest, bool IsServing) : PeerMessage
{
    /// <summary>That of the request.</summary>
    public long Number { get; init; }
}
