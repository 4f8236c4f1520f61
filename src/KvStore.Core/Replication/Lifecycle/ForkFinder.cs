namespace KvStore.Core.Replication.Lifecycle;

// After a fork, both sides may have committed more. But histories part only at a new term, so replicas that meet also
// compare the empty entries that began their last 256 terms (TermHistory). Only then do they merge registries and take
// each other's commits (TermExchange). A sync session passes the donor's list on.
//
// In one history, clocks grow with the commit numbers. So a peer that has reached a number, but not that commit's
// clock, has an earlier decision for it. The replica with the later decision tells that peer with a ForkNotice.

/// <summary>Finds the peers that have decided a commit number differently, and keeps each peer's divergence.</summary>
internal sealed class ForkFinder(ReplicaContext context, Peers peers, Origins origins, SyncReceiver receiver)
{
    /// <summary>Long enough for an alert. The set-aside file is reported until it is removed.</summary>
    private const long ReportedMs = 3_600_000;

    /// <summary>More than a minority of any group.</summary>
    private const int MaxReported = 16;

    // The notices that came before their senders' statuses, or during recovery.
    private readonly List<ForkNotice> _notices = [];

    /// <inheritdoc cref="Administration.Forks"/>
    public IReadOnlyList<CommitFork> Reported { get; private set; } = [];

    /// <summary>The peers on the other side of a fork.</summary>
    public IEnumerable<Peer> Forked => peers.All.Where(p => p.Divergence is { IsFork: true } fork && fork.Own == Self);

    private ReplicaId Self => context.Identity.ReplicaId;

    private IncarnationId CommitOrigin => peers.Registrations.CommitOrigin;

    /// <summary>The first commit that is later than another with the same or a higher number; 0 for none.</summary>
    public static long FindLater(IEnumerable<OriginMark> commits, IEnumerable<OriginMark> others) =>
        commits.FirstOrDefault(one => others.Any(other => one.Number <= other.Number && one.Clock > other.Clock))
            .Number;

    /// <summary>Judges the statuses that came during recovery, before anything is fetched from their senders.</summary>
    public void Tick()
    {
        if (Reported is [var oldest, ..] && context.ElapsedMs - oldest.FoundMs >= ReportedMs)
            Reported = [.. Reported.Skip(1)];
        if (!context.Stage.IsServing)
            JudgeAll();
    }

    public void OnNotice(ForkNotice notice)
    {
        if (_notices.Count == MaxReported)
            _notices.RemoveAt(0);
        _notices.Add(notice);
        JudgeAll();
    }

    /// <summary>Compares a peer's last status and terms with this replica's history.</summary>
    public void Judge(Peer peer)
    {
        // A finding lasts until either side has other data, since later commits that reach the peer would hide a fork.
        if (peer.Divergence is { } old && (old.Own, old.Theirs) != (Self, peer.ReplicaId))
            peer.Divergence = null;
        if (context.Stage.HasHistory && peer.Divergence is not { IsFork: true })
            FindFork(peer);
        if (peer.Divergence is null)
            return;
        peer.ForgetProgress();
        _notices.RemoveAll(notice => notice.Replica == peer.ReplicaId);
    }

    /// <summary>
    /// Whether a peer has begun a term at a commit that began none here. Skewed clocks can hide such a fork. This
    /// replica may also have lost that start, so it is no finding, but a reason to keep its data.
    /// </summary>
    public bool HasUnknownTerm(Peer peer)
    {
        if (origins.Find(CommitOrigin) is not { } commits || commits.Terms.All.ToList() is not [var oldest, ..] own)
            return false;
        return peer.Terms.Starts.Except(own).Any(one => one.Number > oldest.Number && one.Number <= commits.Applied);
    }

    /// <summary>Stops the exchange of data with a peer.</summary>
    public void Separate(Peer peer, Divergence divergence)
    {
        peer.Divergence = divergence;
        peer.ForgetProgress();
        origins.Find(CommitOrigin)?.ForgetAnnounced();
        // A session may have begun before the peer's terms came, and would mix the two histories.
        if (receiver.SyncSession?.Donor == peer.Replica)
            receiver.Abandon();
    }

    /// <summary>Remembers the registry of the other side, for the case that an operator keeps that side.</summary>
    public static void NoteRegistry(Peer peer, ReplicaRegistry registry) =>
        peer.Divergence = peer.Divergence! with { Registry = registry };

    /// <summary>Tells a peer that an operator has kept this history. One that has not diverged ignores it.</summary>
    public void Overrule(Peer peer)
    {
        if (peer.Divergence is { } divergence)
            peer.Divergence = divergence with { IsKept = true };
        Send(peer, ForkNotice.Choice);
    }

    /// <summary>Repeats what a diverged peer cannot find out by itself.</summary>
    public void Notify(Peer peer)
    {
        if (peer.Divergence is { IsLater: true, ForkNumber: var number })
            Send(peer, number);
        if (peer.Divergence is { IsKept: true })
            Send(peer, ForkNotice.Choice);
    }

    private void JudgeAll()
    {
        foreach (var peer in peers.All)
            Judge(peer);
    }

    private void FindFork(Peer peer)
    {
        if (origins.Find(CommitOrigin) is not { } commits)
            return;
        if (peer.Status?.Applied[CommitOrigin] is not { Number: > 0 } last)
            return;
        // The last commits count too, because the starts may be lost or too old.
        var own = commits.Terms.All.Append(commits.Mark);
        var starts = peer.Terms.TakeUncompared(Self);
        if (FindLater(own, starts.Append(last)) is > 0 and var number)
        {
            Report(peer.ReplicaId, peer.Name, number);
            Separate(peer, new(Self, peer.ReplicaId, number) { IsLater = true });
            return;
        }
        var notice = _notices.Find(n => (n.Replica, n.Abandoned) == (peer.ReplicaId, Self));
        if ((notice?.Number ?? FindLater(starts, own)) is > 0 and var earlier)
        {
            Report(Self, context.Identity.Name, earlier);
            Separate(peer, new(Self, peer.ReplicaId, earlier));
        }
    }

    private void Send(Peer peer, long number) =>
        context.Outbox.SendAtOnce(peer.Replica, new ForkNotice(Self, peer.ReplicaId, number));

    private void Report(ReplicaId replica, string name, long number)
    {
        if (!Reported.Any(fork => fork.ReplicaId == replica))
            Reported = [.. Reported.TakeLast(MaxReported - 1), new(replica, name, number, context.ElapsedMs)];
    }
}
