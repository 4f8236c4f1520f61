namespace KvStore.Core.Replication.Forgetting;

// Tombstones are collected only once every registered replica has them, so an absent replica lets them fill the memory.
// The voters then forget it, and collection resumes without it:
//
// 1. A replica is absent while it is silent, or does not sync the mutations for which tombstones wait (Absences). That
//    time counts only while the voter runs and hears a majority.
// 2. A voter whose budget for an absent replica is spent (WaitBudgets) sends the leader a ForgetVote twice a second.
// 3. With fresh votes of a majority, the leader commits the changed registry as an entry of consensus. The replica's
//    entry in it gets the leader's cutoff for its origin, which its return needs (Merge).
//
// If a voter dies meanwhile, the next majority completes or discards the decision, like any entry. So two sides never
// forget each other.
//
// The rules are stricter while tombstones fill the memory:
//
// * A replica also counts as absent while it loads, or lacks the current registry, which another node's crash loop may
//   keep changing.
// * Origins are closed and tombstones collected with every tick, because a forgotten replica may register again after
//   half a second.
// * If it registers before the memory is freed, it is forgotten again after 4 s.

/// <summary>
/// Forgets an absent replica once a majority of the voters agree to stop waiting for it. Each voter judges by its own
/// budgets, and repeats its vote for as long as it holds. The leader commits the result, so every later majority knows
/// of it.
/// </summary>
/// <remarks>
/// Invariants: a minority forgets nobody, and a replica never forgets itself.
/// </remarks>
internal sealed class AbsentReplicas
{
    private readonly ReplicaContext _context;
    private readonly Peers _peers;
    private readonly Origins _origins;
    private readonly TombstoneBudget _tombstones;
    private readonly Quorum _quorum;
    private readonly StatusRelay _relay;
    private readonly Absences _absences;
    private readonly WaitBudgets _budgets;

    // Bounded by the registry.
    private readonly Dictionary<ReplicaId, (ForgetVote Vote, long UntilMs)> _votes = [];
    private long _checkedMs;

    public AbsentReplicas(
        ReplicaContext context, Peers peers, Origins origins, TombstoneBudget tombstones, Quorum quorum,
        StatusRelay relay, Groups groups)
    {
        (_context, _peers, _origins, _tombstones) = (context, peers, origins, tombstones);
        (_quorum, _relay) = (quorum, relay);
        _absences = new(context, peers.Registrations, peers, origins, tombstones);
        _budgets = new(context, peers, tombstones, groups, _absences);
    }

    private ReplicaRegistry Registry => _peers.Registry;

    private Electorate Electorate => _quorum.Electorate;

    private long VoteLifetimeMs => _context.Times.TimeoutMs;

    public void OnVote(ForgetVote vote)
    {
        if (Electorate.Find(vote.Replica) is { } voter)
            _votes[voter.ReplicaId] = (vote, _context.ElapsedMs + VoteLifetimeMs);
    }

    public void Tick()
    {
        // A single replica has nobody to wait for.
        if (Registry.Entries.Count < 2)
            return;
        var passedMs = _context.ElapsedMs - _checkedMs;
        if (passedMs < _context.Settings.StatusIntervalMs)
            return;
        _checkedMs = _context.ElapsedMs;
        Measure(passedMs);
        if (MayVote())
            Vote();
        RemoveExpiredVotes();
        _quorum.Decide(RegistryWithoutOutvoted());
    }

    private void Measure(long passedMs)
    {
        var silent = Registry.Current.Where(entry => !_absences.IsHeard(entry.ReplicaId)).ToList();
        _budgets.Update(hearsAll: silent.Count == 0);
        // Neither a pause of this node counts, nor time in a minority: when a network heals, some nodes meet first.
        var hearsMajority = IsMajority(Electorate.Voters.Count - silent.Count(static entry => entry.Votes));
        _absences.Update(hearsMajority ? Math.Min(passedMs, 2 * _context.Settings.StatusIntervalMs) : 0);
        var isLinkBroken = _relay.Send();
        var isAnyAwaited = silent.Count > 0 || _absences.IsAnyBehind || isLinkBroken;
        _tombstones.Note(isAnyAwaited, _peers.All.Any(static peer => !peer.Ready));
    }

    private bool MayVote()
    {
        // The operator has turned automatic forgetting off.
        if (_context.Settings.ForgetAfterMs <= 0)
            return false;
        return Electorate.MayVote(Electorate.Registry);
    }

    private bool IsMajority(int voters) => Electorate.Total.IsMajority(voters);

    private void Vote()
    {
        var overdue = Registry.Current.Where(_budgets.IsOverdue).Select(static e => e.ReplicaId).ToArray();
        if (overdue.Length == 0)
            return;
        var vote = new ForgetVote(_context.Identity.Incarnation, Electorate.Registry, overdue);
        OnVote(vote);
        if (Registry.Current.FirstOrDefault(IsRemoteLeader) is { } leader)
            _context.Outbox.SendAtOnce(leader.Incarnation, vote);
    }

    private bool IsRemoteLeader(RegisteredReplica entry) => entry.Incarnation == _context.Leader.Leader
        && entry.Incarnation != _context.Identity.Incarnation && _absences.IsHeard(entry.ReplicaId);

    private void RemoveExpiredVotes()
    {
        foreach (var voter in _votes.Keys.Where(id => _votes[id].UntilMs < _context.ElapsedMs))
            _votes.Remove(voter);
    }

    // The other replicas that a majority has voted to forget, under the registry that this one knows.
    private IEnumerable<RegisteredReplica> Outvoted()
    {
        var votes = _votes.Values.Select(static cast => cast.Vote).Where(cast => cast.Registry == Electorate.Registry);
        return Registry.Current
            .Where(e => e.ReplicaId != _context.Identity.ReplicaId)
            .Where(e => IsMajority(votes.Count(cast => cast.Absent.Contains(e.ReplicaId))));
    }

    // Null if there are none.
    private ReplicaRegistry? RegistryWithoutOutvoted()
    {
        // This applies to a learner too, since it may take a vote before the decision is committed.
        var keepsVote = Registry.Current.All(static entry => entry.Durable);
        var entries = Outvoted().Select(e => e with { KeepsVote = keepsVote }).ToList();
        return entries.Count > 0 ? entries.Aggregate(Registry, _origins.CutOff) : null;
    }
}
