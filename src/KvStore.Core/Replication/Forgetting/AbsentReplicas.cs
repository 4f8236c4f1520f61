namespace KvStore.Core.Replication.Forgetting;

// Tombstones are collected only once every registered replica has them, so an absent replica lets them fill the memory.
// The voters then forget it, and collection resumes without it:
//
// 1. A replica is absent while it is silent, or does not sync the mutations for which tombstones wait (Absences). That
//    time counts only while the voter runs and hears a majority.
// 2. A voter whose budget for an absent replica is spent sends the leader a ForgetVote twice a second.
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
internal sealed class AbsentReplicas(
    ReplicaContext context,
    Peers peers,
    Origins origins,
    TombstoneBudget tombstones,
    Quorum quorum,
    Registrar registrar,
    StatusRelay relay,
    Groups groups)
{
    /// <summary>Long enough for a reboot or a repair, after which a copy to another node would be wasted.</summary>
    private const long ReplaceAfterMs = TimeSpan.MillisecondsPerHour;

    private readonly Absences _absences = new(context, peers.Registrations, peers, origins, tombstones);
    private readonly UnsettledVotes _unsettled = new(context, peers.Registrations);

    // Bounded by the registry.
    private readonly Dictionary<ReplicaId, (ForgetVote Vote, long UntilMs)> _votes = [];

    // The replicas that took no vote when all were there.
    private ReplicaId[] _unwilling = [];
    private long _checkedMs;

    // The count of collected tombstones, and when it last rose.
    private (long Count, long AtMs) _collected;

    private ReplicaRegistry Registry => peers.Registry;

    private Electorate Electorate => quorum.Electorate;

    private bool UsesConsensus => context.Has(Capability.ForgettingByConsensus);

    private long VoteLifetimeMs => context.Times.TimeoutMs;

    public void OnVote(ForgetVote vote)
    {
        if (Electorate.Find(vote.Replica) is { } voter)
            _votes[voter.ReplicaId] = (vote, context.ElapsedMs + VoteLifetimeMs);
    }

    public void Tick()
    {
        var intervalMs = context.Settings.StatusIntervalMs;
        var passedMs = context.ElapsedMs - _checkedMs;
        if (passedMs < intervalMs || Registry.Entries.Count < 2)
            return;
        _checkedMs = context.ElapsedMs;
        if (_collected.Count != context.Counters.Collected)
            _collected = (context.Counters.Collected, context.ElapsedMs);
        var silent = Registry.Current.Where(entry => !IsHeard(entry.ReplicaId)).ToList();
        if (silent.Count == 0)
            _unwilling = [.. Learners()];
        // Neither a pause of this node counts, nor time in a minority: when a network heals, some nodes meet first.
        var hearsMajority = IsMajority(Electorate.Voters.Count - silent.Count(static entry => entry.Votes));
        _absences.Update(hearsMajority ? Math.Min(passedMs, 2 * intervalMs) : 0);
        var isLinkBroken = relay.Send();
        tombstones.Note(
            silent.Count > 0 || _absences.IsAnyBehind || isLinkBroken, peers.All.Any(static peer => !peer.Ready));
        _unsettled.Settle();
        if (MayVote() && Registry.Current.Where(IsOverdue).Select(static e => e.ReplicaId).ToArray() is [_, ..] overdue)
            Vote(overdue);
        Count();
    }

    private bool MayVote() =>
        context.Settings.ForgetAfterMs > 0
        && context.Has(Capability.AutomaticForgetting)
        && Electorate.MayVote(Electorate.Registry);

    private bool IsMajority(int voters) => Electorate.Total.IsMajority(voters);

    private bool IsHeard(ReplicaId replica) => _absences.IsHeard(replica);

    private bool IsOverdue(RegisteredReplica entry)
    {
        var (settings, silentMs) = (context.Settings, _absences.SilentMs(entry.ReplicaId));
        if (silentMs >= context.Times.TimeoutMs && HasSuccessor(entry))
            return true;
        if (_unsettled.MayHaveActed(entry.ReplicaId))
            return false;
        if (silentMs >= settings.ForgetAfterMs)
            return true;
        var absentMs = Math.Max(silentMs, UsesConsensus ? _absences.StalledMs(entry.ReplicaId) : 0);
        if (tombstones.IsSpent && absentMs >= PatienceMs(entry))
            return true;
        var mayReplace = settings.ForgetAfterMs == ReplicaSettings.WhenNeeded && absentMs >= ReplaceAfterMs;
        if (mayReplace && IsAwaited())
            return true;
        // A replica that is only behind ends the wait sooner by catching up than by loading again.
        var haltedMs = Math.Max(silentMs, _absences.StuckMs(entry.ReplicaId));
        return haltedMs >= settings.SilenceMs && AreSlotsWaiting();
    }

    // A node that was just forgotten may have returned before the others could collect enough. A collection that
    // is still running does not wait for it.
    private long PatienceMs(RegisteredReplica entry)
    {
        var fullMs = context.Settings.SilenceMs;
        var isBack = peers.Registrations.Forgotten.Any(
            f => f.Name == entry.Name && context.ElapsedMs - f.AtMs < fullMs / 2);
        return isBack && context.ElapsedMs - _collected.AtMs >= context.Times.TimeoutMs
            ? fullMs / 5
            : fullMs;
    }

    private bool HasSuccessor(RegisteredReplica entry) => Registry.Current.Any(other =>
        other.ReplicaId != entry.ReplicaId && other.Name == entry.Name && other.Complete && IsHeard(other.ReplicaId));

    // A spare waits for a place in a group, a replica that has joined since for a vote, and an upgrade for all.
    private bool IsAwaited() =>
        groups.HasSpare || Learners().Except(_unwilling).Any(IsHeard)
        || context.Protocol().Offered > context.ActiveProtocol;

    private IEnumerable<ReplicaId> Learners() =>
        Registry.Current.Where(static e => e is { Complete: true, VoteChanges: 0 }).Select(static e => e.ReplicaId);

    private bool AreSlotsWaiting()
    {
        var (slots, group) = (groups.Map, context.Settings.Group.Name);
        return slots[group].Owned != slots[group].Target || slots.Move?.DroppedBy == group;
    }

    private void Vote(ReplicaId[] overdue)
    {
        var vote = new ForgetVote(context.Identity.Incarnation, Electorate.Registry, overdue);
        OnVote(vote);
        var listeners = Registry.Current
            .Where(e => UsesConsensus ? e.Incarnation == context.Leader.Leader : e.Votes)
            .Where(e => e.Incarnation != vote.Replica && IsHeard(e.ReplicaId))
            .ToList();
        if (!UsesConsensus)
            _unsettled.Add(overdue, listeners.Select(static e => e.ReplicaId));
        foreach (var listener in listeners)
            context.Outbox.SendAtOnce(listener.Incarnation, vote);
    }

    private void Count()
    {
        foreach (var voter in _votes.Keys.Where(id => _votes[id].UntilMs < context.ElapsedMs))
            _votes.Remove(voter);
        var votes = _votes.Values.Select(static cast => cast.Vote).Where(cast => cast.Registry == Electorate.Registry);
        var outvoted = Registry.Current
            .Where(e => e.ReplicaId != context.Identity.ReplicaId && (UsesConsensus || (MayVote() && IsOverdue(e))))
            .Where(e => IsMajority(votes.Count(cast => cast.Absent.Contains(e.ReplicaId))))
            // A learner too, since it may take a vote before the decision is committed.
            .Select(e => e with { KeepsVote = UsesConsensus && Registry.Current.All(static c => c.Durable) })
            .ToList();
        var changed = outvoted.Count > 0 ? outvoted.Aggregate(Registry, origins.CutOff) : null;
        if (UsesConsensus)
            quorum.Decide(changed);
        else if (changed is not null)
            registrar.Announce(changed);
    }
}
