namespace KvStore.Core.Replication.Removing;

/// <summary>
/// Does this replica's part in the removal of a peer: it keeps the peer's last report, takes its vote as the leader,
/// and forgets it at the end.
/// </summary>
internal sealed class PeerRemovals(
    ReplicaContext context, Peers peers, Leadership leadership, Electorate electorate, Registrar registrar)
{
    // The peers' recent reports, and this replica's recent refusal, by name. Bounded by the registry.
    private readonly Dictionary<string, (RemovalProgress Progress, long UntilMs)> _heard = new(StringComparer.Ordinal);

    public bool IsEmpty => _heard.Count == 0;

    /// <summary>True if a removal waits for this replica's log.</summary>
    public bool AwaitSync => _heard.Values.Any(static heard => heard.Progress.Step >= RemovalStep.Writes);

    private ReplicaRegistry Registry => peers.Registry;

    /// <summary>A node's recent report; null if there is none.</summary>
    public RemovalProgress? Find(string name) => _heard.TryGetValue(name, out var heard) ? heard.Progress : null;

    /// <summary>The name of a peer that is being removed; null if there is none.</summary>
    public string? FindRunning() =>
        _heard.Keys.FirstOrDefault(name => _heard[name].Progress.Step != RemovalStep.None && !IsForgotten(name));

    /// <summary>Whether a node was registered, and now has neither a replica nor a reserved vote.</summary>
    public bool IsForgotten(string name)
    {
        if (Registry.Current.Concat(Registry.ReservedVotes).Any(e => e.Name == name))
            return false;
        return name.Length > 0 && Registry.Entries.Any(e => e.Name == name);
    }

    /// <summary>Keeps a node's progress for the leader timeout.</summary>
    public void Note(string name, RemovalProgress progress) =>
        _heard[name] = (progress, context.ElapsedMs + context.Times.TimeoutMs);

    public void RemoveOldReports()
    {
        foreach (var name in _heard.Keys.Where(n => _heard[n].UntilMs < context.ElapsedMs || IsForgotten(n)))
            _heard.Remove(name);
    }

    /// <summary>Does what a peer's step needs.</summary>
    /// <param name="report">The peer's report.</param>
    /// <param name="isRetiring">Whether this replica is being removed too.</param>
    public void OnReport(RemovalReport report, bool isRetiring)
    {
        // A report with the last step is an answer to the node that is removed, and asks for nothing.
        if (report.Step == RemovalStep.Removed)
            return;
        var entry = Registry.Entries.FirstOrDefault(e => e.Incarnation == report.Replica && e.Name != "");
        if (entry is null || entry.Name == context.Identity.Name)
            return;
        if (!entry.Forgotten)
            Note(entry.Name, new(report.Step, report.Detail));
        if (report.Step == RemovalStep.Leaving)
            Forget(entry);
        else if (report.Step >= RemovalStep.Vote && MayTakeVote(entry, isRetiring))
            registrar.ChangeVoters(added: null, entry.Name);
    }

    private bool MayTakeVote(RegisteredReplica entry, bool isRetiring)
    {
        if (entry is not { Votes: true, Forgotten: false })
            return false;
        // Changes of the voters merge, so two nodes that each dropped their own vote could leave none.
        if (!leadership.IsLeading)
            return false;
        // A leader that is being removed is about to lose its own vote.
        if (isRetiring)
            return false;
        // The previous change must be complete.
        if (!electorate.Voters.All(electorate.HasInstalled))
            return false;
        // A change would also drop the reserved vote of a forgotten replica, for which the removal must wait.
        return !Registry.ReservedVotes.Any();
    }

    private void Forget(RegisteredReplica entry)
    {
        // It answers no more, so neither writers nor an election should wait to find that out.
        if (peers.Find(entry.Incarnation) is { } peer)
            peers.Health.OnStopped(peer.Member, isRemoved: false);
        if (!entry.Forgotten)
            registrar.Announce(Registry.Forget(entry.ReplicaId));
        if (peers.Registrations.Synced.Find(entry.ReplicaId) is { Forgotten: true })
            context.Outbox.SendAtOnce(entry.Incarnation, new RemovalReport(entry.Incarnation, RemovalStep.Removed, ""));
    }
}
