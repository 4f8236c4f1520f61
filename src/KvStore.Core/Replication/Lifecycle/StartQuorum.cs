namespace KvStore.Core.Replication.Lifecycle;

/// <summary>
/// Applies <see cref="ReplicaSettings.WaitsForMajority"/> and <see cref="ReplicaSettings.MayFoundDatabase"/> to a
/// replica that finds no serving peer. Without them, a node that starts out of reach of its cluster would serve stale
/// data, or found a second database.
/// </summary>
internal sealed class StartQuorum(ReplicaContext context, Registrations registrations, Peers peers, Groups groups)
{
    public const string NoCompleteCopy = "no node with a complete copy serves, and kv.discovery.founders is 0";

    /// <summary>A majority waits two status intervals for silent members, and again for each better replica.</summary>
    private const int TurnIntervals = 2;

    private long? _majoritySinceMs;
    private long? _majorityLoadsSinceMs;

    /// <summary>True if a majority with complete copies awaits a lagging donor, or any for the timeout.</summary>
    public bool IsMajorityHeldUpBy(Peer donor) =>
        context.ElapsedMs - _majorityLoadsSinceMs >= (donor.Health.Lags ? 0 : context.Times.TimeoutMs);

    /// <summary>Whether a majority has waited long enough for this many better replicas to serve first.</summary>
    public bool HasWaitedFor(int better) =>
        context.ElapsedMs - _majoritySinceMs >= (better + 1) * TurnIntervals * context.Settings.StatusIntervalMs;

    /// <summary>Notes since when a majority with complete copies has been heard.</summary>
    public void CountVoters()
    {
        if (!peers.IsSelfUp || context.Stage.IsRecovering || !HasCompleteMajority())
        {
            Reset();
            return;
        }
        _majoritySinceMs ??= context.ElapsedMs;
        if (HasCompleteMajority(ofLoading: true))
            _majorityLoadsSinceMs ??= context.ElapsedMs;
    }

    public void Reset() => _majoritySinceMs = _majorityLoadsSinceMs = null;

    /// <summary>Why this replica may not be the first to serve; null if it may.</summary>
    /// <param name="entries">The number of entries in its keyspace.</param>
    public string? FindObstacle(long entries)
    {
        if (!context.Settings.MayFoundDatabase && !context.Stage.IsComplete && !groups.IsNewGroup)
            return NoCompleteCopy;
        // A second database exists already, and the intact records must be merged to be compared with it.
        if (context.Stage is { IsComplete: false, Salvage: not null }
            && peers.All.Any(p => p.Ready && registrations.Registry.DivergesFrom(p.Generation)))
            return null;
        if (!groups.IsNewGroup && context.Stage is { IsComplete: false, OutsideCopy: { } address })
            return $"it is waiting for {address}, which has the data; if that node is lost, restart this one";
        // It would serve the part that it has loaded, as yet another database.
        if (context.Stage is { IsComplete: false, ChosenCopy: { } chosen })
            return $"it is waiting for '{chosen}', which kv keep has chosen; if that node is lost, restart this one";
        if (!groups.IsNewGroup && context.Stage is { IsComplete: false, SeedObstacle: { } obstacle })
            return obstacle;
        if (!context.Settings.WaitsForMajority)
            return null;
        var others = peers.All.Where(peer => peer.IsHeard && peer.IsReachable).ToList();
        // By name, so that a node on a replaced disk stands for the voter that it was.
        var votes = registrations.Registry.Current.Where(static e => e.Complete)
            .Concat(registrations.Registry.ReservedVotes)
            .ToLookup(static e => e.Name, static e => e.Votes, StringComparer.Ordinal);
        var voters = Math.Max(context.LeastVoters, votes.Count(static node => node.Contains(true)));
        string[] names = [context.Identity.Name, .. others.Select(static p => p.Name)];
        // A node may have stopped before it could take its vote. It counts if that cannot make a second majority:
        // when there are no more nodes than votes, or nobody is missing.
        var present = votes.Count <= voters || votes.All(node => names.Contains(node.Key, StringComparer.Ordinal))
            ? names.Length
            : names.Count(name => !votes.Contains(name) || votes[name].Contains(true));
        if (!new Voters(voters).IsMajority(present))
            return $"it is waiting for a majority of {voters} voters and sees {present} (kv.cluster.wait-for-majority)";
        // Incomplete contents show that a database exists, and an absent node may have a complete copy of it.
        var wouldFoundOnLeftovers = !context.Stage.IsComplete
            && !others.Exists(static p => p.Complete)
            && (entries > 0 || others.Exists(static p => p.Entries > 0));
        return wouldFoundOnLeftovers && present < voters
            ? $"it is waiting for all {voters} voters, because the {present} that it sees have only incomplete data"
            : null;
    }

    /// <summary>Whether this replica is complete, and hears most voters with complete copies of its history.</summary>
    /// <param name="ofLoading">Whether to count only the replicas that do not serve.</param>
    private bool HasCompleteMajority(bool ofLoading = false)
    {
        var voters = registrations.Registry.Current.Where(static e => e.Votes)
            .Concat(registrations.Registry.ReservedVotes).ToList();
        // A node that has loaded again has a new id, so its reserved vote goes by its name.
        var present = peers.All.Where(p => p.Complete && p.IsHeard && !peers.HasDivergentHistory(p))
            .Where(p => !ofLoading || !p.Ready)
            .Select(static p => (p.ReplicaId, p.Name)).Append((context.Identity.ReplicaId, context.Identity.Name))
            .Where(node => voters.Exists(v => v.ReplicaId == node.ReplicaId || (v.KeepsVote && v.Name == node.Name)))
            .DistinctBy(static node => node.Name, StringComparer.Ordinal).Count();
        return context.Stage.IsComplete && new Voters(Math.Max(voters.Count, context.LeastVoters)).IsMajority(present);
    }
}
