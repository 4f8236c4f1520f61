namespace KvStore.Engine.Downing;

/// <summary>A decision of the <see cref="DowningRule"/>.</summary>
internal closed record DowningStep
{
    /// <summary>Down these members. Mark others as terminated first, so that no gossip tells them.</summary>
    public sealed record Down(IReadOnlyList<UniqueAddress> Nodes, string Reason) : DowningStep
    {
        public string Text => $"downing {string.Join(", ", Nodes.Select(static node => node.Address))}: {Reason}";
    }

    /// <summary>
    /// Reset this node's failure detectors that suspect these members. The gossip can then converge through other
    /// members, until the detectors suspect them again.
    /// </summary>
    public sealed record WithdrawSuspicion(IReadOnlyList<UniqueAddress> Nodes) : DowningStep;
}
