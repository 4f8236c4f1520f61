using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Entries;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Streams;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Control;

/// <summary>
/// Forgets a silent replica once a majority of the voters agree to stop waiting for it. Each voter judges by its own
/// budgets, and repeats its vote for as long as it holds. docs/internals/replication.md has the rules.
/// </summary>
internal sealed class AbsentReplicas(
    ReplicaContext context,
    Registrations registrations,
    Peers peers,
    Origins origins,
    TombstoneBudget tombstones,
    Electorate electorate,
    Registrar registrar,
    Func<(SlotMap Map, bool HasSpare)> layout)
{
    /// <summary>Long enough for a reboot or a repair, after which a copy to another node would be wasted.</summary>
    private const long ReplaceAfterMs = TimeSpan.MillisecondsPerHour;

    // Both are bounded by the registry.
    private readonly Dictionary<ReplicaId, long> _silentMs = [];
    private readonly Dictionary<ReplicaId, (ForgetVote Vote, long UntilMs)> _votes = [];

    // This replica's votes that have not taken effect here, and the voters that may have counted them.
    private readonly HashSet<ReplicaId> _proposed = [];
    private readonly HashSet<ReplicaId> _listeners = [];

    // The replicas that took no vote when all were there.
    private ReplicaId[] _unwilling = [];
    private long _votedMs;
    private long _checkedMs;

    private ReplicaRegistry Registry => registrations.Registry;

    private long VoteLifetimeMs => context.Settings.LeaderTimeoutMs;

    public void OnVote(ForgetVote vote)
    {
        if (electorate.Find(vote.Replica) is { } voter)
            _votes[voter.ReplicaId] = (vote, context.ElapsedMs + VoteLifetimeMs);
    }

    public void Tick()
    {
        var intervalMs = context.Settings.StatusIntervalMs;
        var passedMs = context.ElapsedMs - _checkedMs;
        if (passedMs < intervalMs || Registry.Entries.Count < 2)
            return;
        _checkedMs = context.ElapsedMs;
        var silent = Registry.Current.Where(entry => !IsHeard(entry.ReplicaId)).ToList();
        tombstones.Note(isAnySilent: silent.Count > 0, isAnyLoading: peers.All.Any(static peer => !peer.Ready));
        if (silent.Count == 0)
            _unwilling = [.. Learners()];
        // A pause of this node is not the others' silence.
        CountSilence(silent, Math.Min(passedMs, 2 * intervalMs));
        SettleVotes();
        if (silent.FindAll(IsOverdue) is { Count: > 0 } overdue && MayVote())
            Vote(overdue);
    }

    private bool MayVote() =>
        context.Settings.ForgetAfterMs > 0
        && context.ActiveProtocol >= ProtocolVersion.AutomaticForgetting
        && electorate.MayVote(electorate.Registry);

    private bool IsMajority(int voters) => voters > electorate.Size / 2;

    // By its data, so a restarted node counts while it still reads its log.
    private bool IsHeard(ReplicaId replica) =>
        replica == context.Identity.ReplicaId || peers.All.Any(p => p.ReplicaId == replica && peers.IsHeard(p));

    // Time in a minority does not count: when a network heals, some nodes meet a moment before the others.
    private void CountSilence(List<RegisteredReplica> silent, long passedMs)
    {
        foreach (var replica in _silentMs.Keys.Where(id => !silent.Exists(entry => entry.ReplicaId == id)))
            _silentMs.Remove(replica);
        if (!IsMajority(electorate.Voters.Count - silent.Count(static entry => entry.Votes)))
            return;
        foreach (var entry in silent)
            _silentMs[entry.ReplicaId] = _silentMs.GetValueOrDefault(entry.ReplicaId) + passedMs;
    }

    // A voter that fell silent just after a vote may have acted on it. Voting against that one too could make two sides
    // forget each other.
    private void SettleVotes()
    {
        _proposed.RemoveWhere(id => Registry.Find(id) is not { Forgotten: false });
        _listeners.RemoveWhere(id => _proposed.Count == 0
            || Registry.Find(id) is not { Forgotten: false } voter
            || (registrations.IsAgreed(voter.Incarnation)
                && registrations.ReportOf(id)?.ReceivedMs > _votedMs + (3 * VoteLifetimeMs)));
        if (_listeners.Count == 0)
            _proposed.Clear();
        foreach (var voter in _votes.Keys.Where(id => _votes[id].UntilMs < context.ElapsedMs))
            _votes.Remove(voter);
    }

    private bool IsOverdue(RegisteredReplica entry)
    {
        var (settings, silentMs) = (context.Settings, _silentMs.GetValueOrDefault(entry.ReplicaId));
        if (silentMs >= settings.LeaderTimeoutMs && HasSuccessor(entry))
            return true;
        return !_listeners.Contains(entry.ReplicaId)
            && (silentMs >= settings.ForgetAfterMs
                || (silentMs >= ReplaceAfterMs && settings.ForgetAfterMs == ReplicaSettings.WhenNeeded && IsAwaited())
                || (silentMs >= settings.SilenceMs && (tombstones.IsSpent || AreSlotsWaiting())));
    }

    private bool HasSuccessor(RegisteredReplica entry) =>
        Registry.Current.Any(other => other.Name == entry.Name && other.Complete && IsHeard(other.ReplicaId));

    // A spare waits for a place in a group, a replica that has joined since for a vote, and an upgrade for all.
    private bool IsAwaited() =>
        layout().HasSpare || Learners().Except(_unwilling).Any(IsHeard)
        || context.Protocol().Offered > context.ActiveProtocol;

    private IEnumerable<ReplicaId> Learners() =>
        Registry.Current.Where(static e => e is { Complete: true, VoteChanges: 0 }).Select(static e => e.ReplicaId);

    private bool AreSlotsWaiting()
    {
        var (slots, group) = (layout().Map, context.Settings.Group.Name);
        return slots[group].Owned != slots[group].Target || slots.Move?.DroppedBy == group;
    }

    private void Vote(List<RegisteredReplica> overdue)
    {
        var vote = new ForgetVote(
            context.Identity.Incarnation, electorate.Registry, [.. overdue.Select(static entry => entry.ReplicaId)]);
        OnVote(vote);
        _votedMs = context.ElapsedMs;
        _proposed.UnionWith(vote.Absent);
        // Only listeners may get it, and a silent voter may still receive.
        foreach (var voter in electorate.Voters.Where(v => v.Incarnation != vote.Replica && IsHeard(v.ReplicaId)))
        {
            _listeners.Add(voter.ReplicaId);
            context.Outbox.SendAtOnce(voter.Incarnation, vote);
        }
        var votes = _votes.Values.Select(static cast => cast.Vote).Where(cast => cast.Registry == vote.Registry);
        foreach (var entry in overdue.Where(e => IsMajority(votes.Count(cast => cast.Absent.Contains(e.ReplicaId)))))
        {
            var cutoff = new VersionStamp(origins.Find(entry.Incarnation)?.Clock ?? 0, entry.Incarnation);
            registrar.Announce(Registry.With(entry with { Forgotten = true, Cutoff = cutoff }));
        }
    }
}
