namespace KvStore.Simulator.Checks.Leading;

/// <summary>After the faults exactly one node leads, all others follow it, and no forwarded call is left.</summary>
internal sealed class OneLeader(RunView view) : Invariant(view)
{
    public override string Name => "one leader";

    public override bool NeedsRest => true;

    public override void AtEnd() => Checked();

    public override string? WhatIsUnsettled()
    {
        var nodes = View.Running.Select(static m => (m.Name, m.Process!.Replica!.Leadership)).ToList();
        // A group that has not joined, or has been removed.
        if (nodes.Count == 0)
            return null;
        if (nodes.FindAll(static n => n.Leadership.IsLeading) is [var leader]
            && nodes.TrueForAll(n => n.Leadership.LeaderName == leader.Name && n.Leadership.Forwards.Pending == 0))
            return null;
        var views = nodes.Select(static n =>
            $"{n.Name} {(n.Leadership.IsLeading ? "leads" : $"follows {n.Leadership.LeaderName ?? "nobody"}")} "
            + $"with {n.Leadership.Forwards.Pending} calls");
        return $"there is no single idle leader: {string.Join(", ", views)}";
    }
}
