namespace KvStore.Core.Replication.Membership;

/// <summary>
/// Another established generation that members of this cluster serve. Neither is discarded until an operator chooses.
/// </summary>
/// <param name="Nodes">The names of the nodes that serve it, in order.</param>
/// <param name="IsPreferred">
/// True if clients should go there meanwhile: more nodes serve it, or as many and it is the older one.
/// </param>
public sealed record RivalDatabase(IReadOnlyList<string> Nodes, bool IsPreferred);
