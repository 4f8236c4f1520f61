namespace KvStore.Core.Replication.Membership;

/// <summary>
/// Other data that members of this cluster have: a separately founded database, or a diverged history of this one.
/// Neither is discarded until an operator chooses.
/// </summary>
/// <param name="Nodes">The names of the nodes that have it, in order.</param>
/// <param name="IsPreferred">True if clients should go there meanwhile, as the older cluster or larger side.</param>
public sealed record RivalDatabase(IReadOnlyList<string> Nodes, bool IsPreferred)
{
    /// <summary>The problem and the contents of both sides, for an operator.</summary>
    public string Text { get; init; } =
        $"{string.Join(", ", Nodes)} in this cluster serve a separately founded database";

    /// <summary>The command for each choice.</summary>
    public string Remedy { get; init; } = "run kv keep on a node of the database that you want to keep";
}
