namespace KvStore.Core.Replication.Lifecycle;

// After a fork, both sides may have committed more. But histories part only at a new term, so replicas that meet also
// compare the empty entries that began their last 256 terms (TermHistory). Only then do they merge registries and take
// each other's commits (TermExchange). A sync session passes the donor's list on.
//
// A replica that finds a fork answers the peer's statuses with a ForkNotice. The two then exchange no commits, votes or
// registries until an operator chooses. A replica that the voters forget meanwhile is not told, because it would drop
// its commits. If the losing side has forgotten a replica of the kept side, it replaces its registry with the kept one,
// since merging them would discard both sides.
//
// A loading replica counts for its donor's side. If that donor is not heard, or a replica is still recovering, one
// side's registry can reach the other. docs/internals/consensus.md has the other limits of this detection.

/// <summary>
/// Finds the peers of this database whose data cannot be merged with this replica's, and keeps the two apart. That
/// happens after a replica has lost data unnoticed, in two ways:
/// <list type="bullet">
/// <item>A commit number was decided twice. In one history, clocks grow with the numbers, so a peer that has reached a
/// number, but not that commit's clock, has an earlier decision. Each side has commits that the other lacks.</item>
/// <item>A peer has collected tombstones that this replica never applied. Either of the two may be the old copy.</item>
/// </list>
/// </summary>
internal sealed class Divergences(
    ReplicaContext context, Peers peers, Origins origins, StatusBoard board, SyncReceiver receiver, Registrar registrar)
{
    /// <summary>Long enough for an alert. The set-aside file is reported until it is removed.</summary>
    private const long ReportedMs = 3_600_000;

    /// <summary>More than a minority of any group.</summary>
    private const int MaxReported = 16;

    // The notices that came before their senders' statuses, or during recovery.
    private readonly List<ForkNotice> _notices = [];

    // The peer to which this replica last yielded.
    private IncarnationId _keeper;

    public TermExchange Terms { get; } = new(context, peers, origins, board);

    /// <inheritdoc cref="Administration.Forks"/>
    public IReadOnlyList<CommitFork> Forks { get; private set; } = [];

    private bool HasHistory => context.Stage.IsComplete && !context.Stage.IsRecovering;

    private IEnumerable<Peer> Forked => peers.All.Where(p => p.Divergence is { IsFork: true } fork && fork.Own == Self);

    private bool HasFork => Forked.Any();

    private ReplicaId Self => context.Identity.ReplicaId;

    private IncarnationId CommitOrigin => peers.Registrations.CommitOrigin;

    /// <summary>Judges the statuses that came during recovery, before anything is fetched from their senders.</summary>
    public void Tick()
    {
        if (Forks is [var oldest, ..] && context.ElapsedMs - oldest.FoundMs >= ReportedMs)
            Forks = [.. Forks.Skip(1)];
        if (!context.Stage.IsServing)
            JudgeAll();
    }

    /// <summary>Judges a peer's status. If the peer has diverged, answers it and returns true.</summary>
    public bool Rejects(Peer peer, ReplicaStatus status)
    {
        Terms.OnStatus(peer, status);
        Judge(peer);
        if (peer.Divergence is not { } divergence)
            return false;
        Notify(peer);
        if (MayHearRegistry(peer))
            registrar.Answer(status);
        if (!divergence.IsFork)
            RebuildIfOutdated(peer);
        return true;
    }

    /// <summary>False for a message that would mix two histories.</summary>
    public bool Admit(PeerMessage message)
    {
        if (message is RegistryUpdate update)
            return MayMerge(update);
        var sender = message switch
        {
            Mutations mutations => mutations.Sender,
            MutationsPart part => part.Part.Sender,
            BackfillRequest request => request.Replica,
            QuorumMessage vote => vote.Replica,
            _ => IncarnationId.None,
        };
        return sender == IncarnationId.None || peers.Find(sender)?.Divergence is null;
    }

    /// <summary>Takes the finding that a peer has collected tombstones which this replica never applied.</summary>
    public void OnMissedDeletions(Peer peer)
    {
        Separate(peer, new(Self, peer.ReplicaId, ForkNumber: 0));
        RebuildIfOutdated(peer);
    }

    public void OnHistory(TermHistory history)
    {
        if (peers.Find(history.Replica) is not { } peer || peers.Registry.DivergesFrom(peer.Generation))
            return;
        peer.Terms.OnHistory(history.Starts);
        Judge(peer);
    }

    public void OnNotice(ForkNotice notice)
    {
        if (notice.Abandoned != Self)
            return;
        if (notice.Number != ForkNotice.Choice)
        {
            if (_notices.Count == MaxReported)
                _notices.RemoveAt(0);
            _notices.Add(notice);
            JudgeAll();
        }
        else if (peers.All.FirstOrDefault(p => p.ReplicaId == notice.Replica && p.Divergence?.Own == Self) is { } kept)
        {
            YieldTo(kept, kept.Divergence!);
        }
    }

    /// <summary>Tells a peer that an operator has kept this history. One that has not diverged ignores it.</summary>
    public void Overrule(Peer peer)
    {
        if (peer.Divergence is { } divergence)
            peer.Divergence = divergence with { IsKept = true };
        Send(peer, ForkNotice.Choice);
    }

    private void YieldTo(Peer kept, Divergence divergence)
    {
        if (!TryAdoptRegistry(kept, divergence))
            return;
        _keeper = kept.Replica;
        registrar.TryRebuild(
            divergence.IsFork ? DiscardCause.Forked : DiscardCause.Outdated,
            new() { IsChosen = true },
            $"its data had diverged from that of '{kept.Name}', which an operator has kept");
    }

    private bool TryAdoptRegistry(Peer kept, Divergence divergence)
    {
        // A forgetting is final, so a merge would discard the kept side too.
        if (divergence.Registry is { } theirs && IsContested(theirs))
        {
            peers.Registrations.Replace(theirs);
            return true;
        }
        // Once this replica is forgotten, it would take those that loaded from it for strangers, unless it knows them.
        var registry = peers.Registry.Merge(divergence.Registry ?? ReplicaRegistry.Empty);
        if (registry.Find(kept.ReplicaId) is not { Forgotten: false }
            || (divergence is { IsFork: true, Registry: null } && kept.Status?.Registry != registry.Hash))
            return false;
        peers.Registrations.Set(registry);
        return true;
    }

    // Whether this side has forgotten a replica across the fork that the other registry still counts.
    private bool IsContested(ReplicaRegistry other) =>
        Forked.Any(p => peers.IsForgotten(p) && other.Find(p.ReplicaId) is { Forgotten: false });

    private void Notify(Peer peer)
    {
        if (peer.Divergence is { IsLater: true, ForkNumber: var number })
            Send(peer, number);
        if (peer.Divergence is { IsKept: true })
            Send(peer, ForkNotice.Choice);
    }

    // Release 0.4.0 would discard its data after any notice.
    private void Send(Peer peer, long number)
    {
        if (Capability.Disputes.IsIn(peer.Protocol.Newest)
            && context.Has(Capability.ForkNotices))
            context.Outbox.SendAtOnce(peer.Replica, new ForkNotice(Self, peer.ReplicaId, number));
    }

    // A replica that hears that the voters forgot it keeps none of its commits.
    private bool MayHearRegistry(Peer peer) =>
        peer.Divergence is not { IsFork: true, IsKept: false } || !IsOutvoted(peer.ReplicaId, peers.Registry);

    private bool MayMerge(RegistryUpdate update)
    {
        // The rest of the side that this replica has left may not have yielded yet.
        if (!context.Stage.IsComplete && peers.Find(_keeper) is { Ready: true, IsHeard: true } keeper
            && update.Registry.Find(keeper.ReplicaId) is { Forgotten: true })
            return false;
        if (peers.Find(update.Replica) is not { } peer)
            return !Terms.Awaits(null) && !update.Registry.Current.Any(e => IsOutvoted(e.ReplicaId, peers.Registry));
        Judge(peer);
        Notify(peer);
        if (update.Registry.Hash != peers.Registry.Hash)
            Terms.Send(peer);
        var self = update.Registry.Find(Self);
        if (peer.Divergence is not { IsFork: true } fork || peers.Registry.DivergesFrom(update.Registry.Generation))
        {
            return !Terms.Awaits(peer)
                && !MayBridge(peer, update.Registry)
                && (self is not { IsForgottenByVote: true } || !HasFork)
                && (peers.Registry.Find(peer.ReplicaId) is { Forgotten: false } || !IsContested(update.Registry));
        }
        // The other side's voters would enlarge this side's majority, so only an operator's decision crosses.
        peer.Divergence = fork with { Registry = update.Registry };
        if (fork.IsKept || IsContested(update.Registry))
            return false;
        return self is { Forgotten: true, IsForgottenByVote: false };
    }

    // A loading replica has no history of its own, so it belongs to its donor's side.
    private bool MayBridge(Peer sender, ReplicaRegistry theirs)
    {
        if (context.Stage.IsComplete)
        {
            return !sender.Complete && FindServing(theirs.Find(sender.ReplicaId)?.Donor) is { } source
                && (source.Divergence is { IsFork: true }
                    || (!peers.Registry.IsCurrent(source.Replica) && Terms.Awaits(source)));
        }
        if (FindServing(peers.Registrations.Donor) is not { } donor || donor == sender)
            return false;
        var (own, other) = (CommitsOf(donor), CommitsOf(sender));
        return Terms.AreDue(sender, own[^1]) || FindLater(own, other) > 0 || FindLater(other, own) > 0;
    }

    private Peer? FindServing(ReplicaId? replica) =>
        peers.All.FirstOrDefault(p => p.ReplicaId == replica && p is { Ready: true, IsHeard: true });

    private OriginMark[] CommitsOf(Peer peer) => [.. peer.Terms.Starts, peer.Status?.Applied[CommitOrigin] ?? default];

    private static bool IsOutvoted(ReplicaId replica, ReplicaRegistry registry) =>
        registry.Find(replica) is { IsForgottenByVote: true };

    private void RebuildIfOutdated(Peer peer)
    {
        if (peer.Status is not { Ready: true } status || peers.IsForgotten(peer))
            return;
        var own = origins.Vector();
        var witnesses = peers.All.Count(p => p.Divergence is { IsFork: false }
            && p.Status is { Ready: true, Vote.IsDamaged: false }
            && peers.Registry.FindCurrent(p.Replica) is { Votes: true });
        // Half of the voters suffice only against a replica that knows of its loss.
        var voters = peers.Registry.VotingNodes + (peers.Registrations.Vote.IsDamaged ? 0 : 1);
        var isInMajority = context.Stage.IsServing
            && peers.Health.AreMajority(peers.All.Where(peers.IsLive).Select(static p => p.Replica));
        registrar.TryRebuild(
            DiscardCause.Outdated,
            new()
            {
                // By number, because an old copy closes origins that it has only in part.
                IsCovered = !HasFork && !isInMajority && own.All(o => status.Applied[o.Key].Number >= o.Value.Number),
                HasWitnesses = DiscardRule.AreEnough(witnesses, voters),
                AreCommitsCovered = !HasFork && status.Applied[CommitOrigin].Number >= own[CommitOrigin].Number,
            },
            $"it lost synced data, and '{peer.Name}' has already collected tombstones based on that data");
    }

    private void JudgeAll()
    {
        foreach (var peer in peers.All)
            Judge(peer);
    }

    // A finding lasts until either side has other data, since later commits that reach the peer would hide the fork.
    private void Judge(Peer peer)
    {
        if (peer.Divergence is { } old && (old.Theirs != peer.ReplicaId || old.Own != Self))
            peer.Divergence = null;
        if (HasHistory && peer.Divergence is not { IsFork: true })
            FindFork(peer);
        if (peer.Divergence is null)
            return;
        peer.ForgetProgress();
        _notices.RemoveAll(notice => notice.Replica == peer.ReplicaId);
    }

    private void FindFork(Peer peer)
    {
        if (origins.Find(CommitOrigin) is not { } commits
            || peer.Status?.Applied[CommitOrigin] is not { Number: > 0 } last)
            return;
        // The last commits count too, because the starts may be lost or too old.
        var own = commits.Terms.All.Append(commits.Mark);
        var starts = peer.Terms.TakeUncompared(Self);
        if (FindLater(own, starts.Append(last)) is > 0 and var number)
        {
            Report(peer.ReplicaId, peer.Name, number);
            if (context.Has(Capability.ForkNotices))
                Separate(peer, new(Self, peer.ReplicaId, number) { IsLater = true });
        }
        else if ((_notices.Find(n => n.Replica == peer.ReplicaId && n.Abandoned == Self)?.Number
            ?? FindLater(starts, own)) is > 0 and var earlier)
        {
            Report(Self, context.Identity.Name, earlier);
            Separate(peer, new(Self, peer.ReplicaId, earlier));
        }
    }

    private void Separate(Peer peer, Divergence divergence)
    {
        peer.Divergence = divergence;
        peer.ForgetProgress();
        origins.Find(CommitOrigin)?.ForgetAnnounced();
        // A session may have begun before the peer's terms came, and would mix the two histories.
        if (receiver.SyncSession?.Donor == peer.Replica)
            receiver.Abandon();
    }

    // The first of these commits that is later than another's with the same or a higher number; 0 for none.
    private static long FindLater(IEnumerable<OriginMark> commits, IEnumerable<OriginMark> others) =>
        commits.FirstOrDefault(one => others.Any(other => one.Number <= other.Number && one.Clock > other.Clock))
            .Number;

    private void Report(ReplicaId replica, string name, long number)
    {
        if (!Forks.Any(fork => fork.ReplicaId == replica))
            Forks = [.. Forks.TakeLast(MaxReported - 1), new(replica, name, number, context.ElapsedMs)];
    }
}
