using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Statuses;

/// <summary>
/// Sends this replica's status to its peers twice a second, and at once when they wait for it.
/// </summary>
/// <remarks>
/// Invariants: a replica that does not serve reports no mutation as synced, so no peer collects tombstones by its
/// status.
/// </remarks>
internal sealed class StatusBoard(
    ReplicaContext context,
    Definitions definitions,
    Peers peers,
    Contents contents,
    Origins origins,
    Tail tail,
    OriginCloser closer)
{
    private long _reportedLeader;
    private long _reportedBoundaries;
    private bool _wasServing;

    /// <summary>Where clients reach this node; empty where they do not.</summary>
    public string Gateway { get; set; } = "";

    /// <summary>The rank among replicas that all wait: the one with most is the first to serve.</summary>
    public long Entries => context.Stage switch
    {
        { IsComplete: true, NeedsDonor: false } when LetsOthersGoFirst => 0,
        // A damaged replica does not count as empty, so that no empty peer founds a database.
        { NeedsDonor: true } or { IsComplete: false, Salvage.Origins.Count: > 0 } =>
            Math.Max(1, contents.Keyspace.Count),
        // A peer with a smaller but whole keyspace needs no operator.
        _ when context.Founding.PartConsent == Consent.Asked => 1,
        { CanRollBack: true } => Math.Max(context.Stage.LastCopyEntries, contents.Keyspace.Count),
        _ => contents.Keyspace.Count,
    };

    private bool NeedsDonor => context.Stage.NeedsDonor || context.Stage.Truncation is not null;

    private bool LetsOthersGoFirst => context.Stage.HasUnmergedWrites || context.Stage.HasStoppedLoading;

    // Commands wait for these statuses, so a lost one is repeated with the next tick.
    private bool IsInElection => context.Leader is { IsActive: false, Leader: var leader }
        && leader != IncarnationId.None && peers.Find(leader) is not { Leader.IsActive: true };

    public void SendIfDue()
    {
        if (context.ElapsedMs >= context.NextStatusMs || IsInElection)
            Send();
        SendIfLeaderChanged();
    }

    /// <summary>Commands wait while the leadership changes, so peers are told at once.</summary>
    public void SendIfLeaderChanged()
    {
        if (_reportedLeader != context.Leader.Sequence || _reportedBoundaries != origins.Boundaries.Changes)
            Send();
    }

    public void Send()
    {
        context.NextStatusMs = context.ElapsedMs + context.Settings.StatusIntervalMs;
        (_reportedLeader, _reportedBoundaries) = (context.Leader.Sequence, origins.Boundaries.Changes);
        if (peers.HasMembers)
            context.Outbox.BroadcastAtOnce(Current());
    }

    /// <summary>Sends a status to one peer. Only a registered replica does, so two never answer each other.</summary>
    public void SendTo(IncarnationId peer)
    {
        if (peers.Registrations.IsRegistered)
            context.Outbox.SendAtOnce(peer, Current());
    }

    /// <summary>An older build cannot read boundaries, but must learn from a status that it is outdated.</summary>
    public void AnswerIfOutdated(ReplicaStatus theirs)
    {
        var newest = theirs.Protocol.Newest;
        var lacksBoundaries = origins.Boundaries.All.Count > 0 && newest < ProtocolVersion.Oldest;
        if (lacksBoundaries || (context.UsesTerms && newest < ProtocolVersion.Terms))
        {
            context.Outbox.SendAtOnce(
                theirs.Replica, Current() with { Boundaries = [], Term = null, IsInDoubt = false });
        }
    }

    /// <summary>
    /// The way of mutations, walked once before there are any: the first message on a way is the slowest, since code is
    /// compiled and connections are made for it, and it should not be a client's first write that waits for that.
    /// </summary>
    public void Publish()
    {
        if (context.Stage.IsServing)
            context.Outbox.PublishAtOnce(Current());
    }

    // An earlier process of this node, or its donor, may have reported any time that some clock has shown.
    private void NoteReportedTime()
    {
        var timeMs = context.Time.ReportedMs(context.Stage.IsServing);
        if (!_wasServing)
        {
            timeMs = Math.Max(timeMs, (long)(context.Clock.Last >> HybridClock.CounterBits));
            timeMs = peers.All.Aggregate(timeMs, static (latest, peer) => Math.Max(latest, peer.ClockMs));
        }
        _wasServing = context.Stage.IsServing;
        contents.Expiry.NoteReported(timeMs);
    }

    private ReplicaStatus Current()
    {
        NoteReportedTime();
        var identity = context.Identity;
        return new(
            identity.Incarnation, identity.Member, identity.Name, context.Stage.IsServing, Entries, origins.Vector())
        {
            Complete = (context.Stage.IsComplete || context.Stage.IsRecovering) && !NeedsDonor,
            HasTombstones = contents.Tombstones > 0,
            ReplicaId = identity.ReplicaId,
            Synced = origins.Synced,
            // Of contents that were given up, and of those that are not complete, nothing is claimed.
            Collected = context.Stage.IsComplete ? context.Watermark.Collected : VersionVector.Empty,
            CollectedClock = context.Stage.IsComplete ? context.Watermark.Clock : 0,
            FinalExpiry = contents.Expiry.Final.Synced,
            Registry = peers.Registrations.Synced.Hash,
            Vote = peers.Registrations.Vote with { Promised = tail.Promised, Undecided = tail.Undecided },
            Users = definitions.Current.Hash,
            NowMs = context.Time.ReportedMs(context.Stage.IsServing),
            WallMs = context.Time.WallMs,
            StartedMs = context.StartedMs,
            Open = closer.HeldBeyond,
            Generation = peers.Registry.Generation,
            Gateway = Gateway,
            Limits = context.Settings.Limits,
            Leader = context.Leader,
            Unheard = [.. peers.All.Where(static peer => peer.Health.IsSilent).Select(static peer => peer.Replica)],
            // The barrier of a move must wait for the writes of a merge.
            MapEpoch = context.Stage.HasUnmergedWrites ? 0 : context.MapEpoch,
            Protocol = context.Protocol(),
            Boundaries = origins.Boundaries.All,
            Term = context.Term,
            IsInDoubt = context.Unsynced.IsInDoubt,
        };
    }
}
