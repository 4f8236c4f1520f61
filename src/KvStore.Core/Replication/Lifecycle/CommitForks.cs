namespace KvStore.Core.Replication.Lifecycle;

/// <summary>
/// Finds commit numbers that were decided twice, as they can be after a voter has lost data unnoticed. In one history,
/// clocks grow with the numbers. So a peer that has reached a number, but not that commit's clock, has an earlier
/// decision. A majority has moved on without it, so that peer sets its data aside and loads again.
/// </summary>
internal sealed class CommitForks(
    ReplicaContext context, Registrations registrations, Peers peers, Origins origins, Registrar registrar)
{
    /// <summary>Long enough for an alert. The set-aside file is reported until it is removed.</summary>
    private const long ReportedMs = 3_600_000;

    /// <summary>More than a minority of any group.</summary>
    private const int MaxReported = 16;

    // The senders of notices about this replica's present data. It rebuilds before they outnumber the voters.
    private readonly HashSet<(ReplicaId Sender, ReplicaId Abandoned)> _notices = [];

    /// <inheritdoc cref="Administration.Forks"/>
    public IReadOnlyList<CommitFork> Recent { get; private set; } = [];

    private bool HasHistory => context.Stage.IsComplete && !context.Stage.IsRecovering;

    /// <summary>Judges the statuses that came during recovery, before anything is fetched from their senders.</summary>
    public void Tick()
    {
        if (Recent is [var oldest, ..] && context.ElapsedMs - oldest.FoundMs >= ReportedMs)
            Recent = [.. Recent.Skip(1)];
        if (context.Stage.IsServing)
            return;
        foreach (var peer in peers.All)
            Judge(peer);
    }

    /// <summary>Judges a peer's last status. If it is of an abandoned history, tells it so and returns true.</summary>
    public bool Rejects(Peer peer)
    {
        Judge(peer);
        if (peer.Fork is { } notice)
            context.Outbox.SendAtOnce(peer.Replica, notice);
        return peer.Fork is not null;
    }

    /// <summary>False for a message that would mix two histories.</summary>
    public bool Admit(PeerMessage message)
    {
        if (message is RegistryUpdate update)
            return MayAnswer(update);
        var sender = message switch
        {
            Mutations mutations => mutations.Sender,
            MutationsPart part => part.Part.Sender,
            BackfillRequest request => request.Replica,
            QuorumMessage vote => vote.Replica,
            _ => IncarnationId.None,
        };
        return sender == IncarnationId.None || peers.Find(sender)?.Fork is null;
    }

    public void OnNotice(ForkNotice notice)
    {
        // Forgotten voters may have gone on committing, and it is they who must load again.
        if (!HasHistory
            || notice.Abandoned != context.Identity.ReplicaId
            || registrations.Registry.Find(notice.Replica) is { Forgotten: true })
            return;
        Report(notice.Abandoned, context.Identity.Name, notice.Number);
        _notices.RemoveWhere(old => old.Abandoned != notice.Abandoned);
        _notices.Add((notice.Replica, notice.Abandoned));
        // One node that has committed alone, from an old copy of its folder, must not overrule a majority.
        if (2 * _notices.Count >= registrations.Registry.Current.Count(static entry => entry.Votes))
            registrar.BeginRebuild(DiscardCause.Forked,
                $"its peers have a later history, in which commit {notice.Number} is another");
    }

    // The notice must go first. After the answer a peer takes this history's commits, and one that the voters forgot
    // keeps only its own writes. Its next status repeats the exchange.
    private bool MayAnswer(RegistryUpdate update)
    {
        if (peers.Find(update.Replica) is not { } peer)
            return !update.Registry.Current.Any(
                entry => registrations.Registry.Find(entry.ReplicaId) is { IsForgottenByVote: true });
        return !Rejects(peer) || registrations.Registry.Find(peer.ReplicaId) is not { IsForgottenByVote: true };
    }

    // A verdict lasts until either side has other data, since later commits that reach the peer would hide the fork.
    private void Judge(Peer peer)
    {
        if (peer.Fork is { } old && (old.Abandoned != peer.ReplicaId || old.Replica != context.Identity.ReplicaId))
            peer.Fork = null;
        if (peer.Fork is null && FindConflict(peer.Vector[registrations.CommitOrigin]) is > 0 and var number)
        {
            Report(peer.ReplicaId, peer.Name, number);
            if (context.ActiveProtocol < ProtocolVersion.LastingFaults)
                return;
            peer.Fork = new ForkNotice(context.Identity.ReplicaId, peer.ReplicaId, number);
            origins.Of(registrations.CommitOrigin).ForgetAnnounced();
        }
        if (peer.Fork is not null)
            peer.ForgetProgress();
    }

    // Returns 0 for none. The last commit counts too, because a sync session brings no starts of terms.
    private long FindConflict(OriginMark theirs) =>
        HasHistory && origins.Find(registrations.CommitOrigin) is { } commits
            ? commits.Terms.All.Append(commits.Mark)
                .FirstOrDefault(own => own.Number <= theirs.Number && own.Clock > theirs.Clock).Number
            : 0;

    private void Report(ReplicaId replica, string name, long number)
    {
        if (!Recent.Any(fork => fork.ReplicaId == replica))
            Recent = [.. Recent.TakeLast(MaxReported - 1), new(replica, name, number, context.ElapsedMs)];
    }
}
