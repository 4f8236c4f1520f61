namespace KvStore.Core.Replication.Lifecycle;

/// <summary>
/// Applies <see cref="ReplicaSettings.WaitsForMajority"/> and <see cref="ReplicaSettings.MayFoundDatabase"/> to a
/// replica that finds no serving peer. Without them, a node that starts out of reach of its cluster would serve stale
/// data, or found a second database.
/// </summary>
internal sealed class StartQuorum(ReplicaContext context, Peers peers, Groups groups)
{
    public const string NoCompleteCopy = "no node with a complete copy serves, and kv.discovery.founders is 0";

    /// <summary>The end of the obstacle that a minority reports.</summary>
    public const string MajoritySetting = "(kv.cluster.wait-for-majority)";

    /// <summary>A majority waits two status intervals for silent members, and again for each better replica.</summary>
    private const int TurnIntervals = 2;

    private long? _majoritySinceMs;
    private long? _majorityLoadsSinceMs;

    private ReplicaRegistry Registry => peers.Registry;

    /// <summary>True if a majority with complete copies awaits a lagging donor, or any for the timeout.</summary>
    public bool IsMajorityHeldUpBy(Peer donor) =>
        context.ElapsedMs - _majorityLoadsSinceMs >= (donor.Health.Lags ? 0 : context.Times.TimeoutMs);

    /// <summary>Whether a majority has waited long enough for this many better replicas to serve first.</summary>
    public bool HasWaitedFor(int better) =>
        context.ElapsedMs - _majoritySinceMs >= (better + 1) * TurnIntervals * context.Settings.StatusIntervalMs;

    /// <summary>Notes since when a majority with complete copies has been heard.</summary>
    public void CountVoters()
    {
        var countsItself = peers.IsSelfUp && context.Stage.HasHistory;
        if (!countsItself || !IsMajorityWith(CompletePeers()))
        {
            Reset();
            return;
        }
        _majoritySinceMs ??= context.ElapsedMs;
        if (IsMajorityWith(CompletePeers().Where(static p => !p.Ready)))
            _majorityLoadsSinceMs ??= context.ElapsedMs;
    }

    public void Reset() => _majoritySinceMs = _majorityLoadsSinceMs = null;

    /// <summary>Why this replica may not be the first to serve; null if it may.</summary>
    /// <param name="entries">The number of entries in its keyspace.</param>
    public string? FindObstacle(long entries)
    {
        if (context.Stage.IsComplete)
            return FindMissingVoters(entries);
        if (!context.Settings.MayFoundDatabase && !groups.IsNewGroup)
            return NoCompleteCopy;
        // A second database exists already, and the intact records must be merged to be compared with it.
        if (context.Stage.Salvage is not null && peers.All.Any(ServesOtherDatabase))
            return null;
        return FindAwaitedCopy() ?? FindMissingVoters(entries);
    }

    private bool ServesOtherDatabase(Peer peer) => peer.Ready && Registry.DivergesFrom(peer.Generation);

    private string? FindAwaitedCopy() => context.Founding switch
    {
        { OutsideCopy: { } address } when !groups.IsNewGroup =>
            $"it is waiting for {address}, which has the data; if that node is lost, restart this one",
        // It would serve the data that the operator has rejected, as yet another database.
        { ChosenCopy: { } chosen } =>
            $"it is waiting for '{chosen}', which kv keep has chosen; if that node is lost, restart this one",
        { SeedObstacle: { } obstacle } when !groups.IsNewGroup => obstacle,
        _ => null,
    };

    private string? FindMissingVoters(long entries)
    {
        if (!context.Settings.WaitsForMajority)
            return null;
        var others = peers.All.Where(static peer => peer is { IsHeard: true, IsReachable: true }).ToList();
        // By name, so that a node on a replaced disk stands for the voter that it was.
        var votes = Registry.Current.Where(static e => e.Complete)
            .Concat(Registry.ReservedVotes)
            .ToLookup(static e => e.Name, static e => e.Votes, StringComparer.Ordinal);
        var voters = Math.Max(context.LeastVoters, votes.Count(static node => node.Contains(true)));
        var present = CountPresent([context.Identity.Name, .. others.Select(static p => p.Name)], votes, voters);
        if (!new Voters(voters).IsMajority(present))
            return $"it is waiting for a majority of {voters} voters and sees {present} {MajoritySetting}";
        // Incomplete contents show that a database exists, and an absent node may have a complete copy of it.
        if (present >= voters || !HaveOnlyIncompleteData(others, entries))
            return null;
        return $"it is waiting for all {voters} voters, because the {present} that it sees have only incomplete data";
    }

    // A node may have stopped before it could take its vote. It counts if that cannot make a second majority: when
    // there are no more nodes than votes, or nobody is missing.
    private static int CountPresent(string[] names, ILookup<string, bool> votes, int voters)
    {
        if (votes.Count <= voters || votes.All(node => names.Contains(node.Key, StringComparer.Ordinal)))
            return names.Length;
        return names.Count(name => !votes.Contains(name) || votes[name].Contains(true));
    }

    private bool HaveOnlyIncompleteData(List<Peer> others, long entries)
    {
        if (context.Stage.IsComplete || others.Exists(static p => p.Complete))
            return false;
        return entries + others.Sum(static p => p.Entries) > 0;
    }

    private IEnumerable<Peer> CompletePeers() =>
        peers.All.Where(p => p is { Complete: true, IsHeard: true } && !peers.HasDivergentHistory(p));

    /// <summary>Whether these peers and this replica are a majority of the voters.</summary>
    private bool IsMajorityWith(IEnumerable<Peer> others)
    {
        var voters = Registry.Current.Where(static e => e.Votes).Concat(Registry.ReservedVotes).ToList();
        var present = others.Select(static p => (p.ReplicaId, p.Name))
            .Append((context.Identity.ReplicaId, context.Identity.Name))
            .Where(node => voters.Exists(voter => IsVoteOf(voter, node.ReplicaId, node.Name)))
            .DistinctBy(static node => node.Name, StringComparer.Ordinal).Count();
        return new Voters(Math.Max(voters.Count, context.LeastVoters)).IsMajority(present);
    }

    // A node that has loaded again has a new id, so its reserved vote goes by its name.
    private static bool IsVoteOf(RegisteredReplica voter, ReplicaId replica, string name) =>
        voter.ReplicaId == replica || (voter.KeepsVote && voter.Name == name);
}
