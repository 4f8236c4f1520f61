namespace KvStore.Core.Replication.Membership;

/// <summary>
/// When this node must not accept writes: its clock is wrong, another live node has its name or its data, or more nodes
/// have other limits. A mutation that others have accepted is never refused, since that would be a gap for ever.
/// </summary>
internal sealed class WriteGuard(ReplicaContext context, Registrations registrations, Peers peers)
{
    /// <summary>A majority against one needs two others: of two nodes none can say whose clock is wrong.</summary>
    private const int MinWitnesses = 2;

    private string? _closed;

    /// <summary>Why client writes are refused, in a sentence; null while they are not. As of the last check.</summary>
    public string? Refusal { get => _closed ?? field; private set; }

    /// <summary>Refuses writes from now until the process ends.</summary>
    public void Close(string reason) => _closed = reason;

    public void Check() => Refusal = FindRefusal();

    private string? FindRefusal()
    {
        if (context.Stage.IsDisputed)
            return "This node's data has diverged from the other nodes'. "
                + "Run 'kv doctor', and choose a side with 'kv keep'.";
        if (peers.Duplicate is { } duplicate)
            return DuplicateRefusal(duplicate);
        return RegistrationRefusal() ?? ClockRefusal() ?? LimitsRefusal();
    }

    private string DuplicateRefusal(Peer duplicate)
    {
        if (duplicate.ReplicaId == context.Identity.ReplicaId)
            return $"This node and {duplicate.Member} use copies of the same data folder. "
                + "Stop one of them, and move its folder aside once the other serves: it may have writes of its own.";
        return $"This node and {duplicate.Member} are both named '{context.Identity.Name}'. "
            + "Give each a unique kv.node.name.";
    }

    private string? RegistrationRefusal()
    {
        if (registrations.IsRegistered || context.AwaitsClockToRegister)
            return null;
        if (registrations.Registry.IsFull)
            return $"This node cannot register: the limit of {ReplicaRegistry.MaxEntries} replicas is reached. "
                + "List them with 'kv replicas', and remove one that will not return with 'kv forget NAME'.";
        return context.Stage.IsServing ? "This node is not registered as a replica yet. Try again shortly." : null;
    }

    private string? ClockRefusal()
    {
        var bound = context.Settings.MaxDriftMs;
        var witnesses = peers.All.Where(p => p.ClockMs != 0 && p.IsHeard).ToList();
        if (witnesses.Count < MinWitnesses)
            return null;
        var against = witnesses.Count(p => Math.Abs(p.AheadMs) > bound);
        if (against * 2 <= witnesses.Count)
            return null;
        return $"This node's clock is more than {bound} ms off from {against} of {witnesses.Count} peers. "
            + "Correct the clock to resume writes.";
    }

    /// <summary>
    /// Only the nodes with the most common limits accept writes; in a tie, those with the process that started first.
    /// All nodes rank by the same numbers, so some always accept, even during a rolling change. A node that is loading
    /// accepts no writes yet, and so does not count.
    /// </summary>
    private string? LimitsRefusal()
    {
        var mine = context.Settings.Limits;
        // While a change of the cluster's settings spreads, the limits differ for a moment.
        var serving = peers.All
            .Where(p => p.Ready && p.IsHeard && p.DefinitionsHash == context.DefinitionsHash).ToList();
        if (serving.TrueForAll(p => p.Limits == mine))
            return null;
        var prevailing = serving
            .Select(static p => (p.Limits, p.StartedMs, p.Replica, p.Name))
            .Append((Limits: mine, context.StartedMs, Replica: context.Identity.Incarnation, context.Identity.Name))
            .OrderBy(static n => n.StartedMs)
            .ThenBy(static n => n.Replica)
            .GroupBy(static n => n.Limits)
            .MaxBy(static g => g.Count())!;
        if (prevailing.Key == mine)
            return null;
        if (mine.FirstDifference(prevailing.First().Limits) is not var (setting, here, there))
            return null;
        var more = prevailing.Count() > 1 ? $" and {prevailing.Count() - 1} more" : "";
        return $"{setting} is {here} on this node but {there} on '{prevailing.First().Name}'{more}. "
            + "Set the same value on all nodes to resume writes.";
    }
}
