namespace KvStore.Core.Replication.MutationStreams;

/// <summary>
/// Gaps: publishing may lose messages, and every one that it loses is asked for by its number, of the origin while it
/// is there, else of any peer that holds more. What lies beyond a gap that no replica can fill reaches the others in
/// sessions, and the gap ends when the origin is closed; the number stays where it is, since a replica that is away may
/// come back with what is missing.
/// </summary>
internal sealed class Backfills(ReplicaContext context, Registrations registrations, Peers peers, Origins origins)
{
    /// <summary>After so long, a request also goes to a peer that waits for this replica to catch up.</summary>
    private const long HedgeMs = 400;

    private readonly Dictionary<IncarnationId, Backfill> _underWay = [];

    /// <summary>True while a donor has been asked for mutations that are still missing.</summary>
    public bool IsRequesting =>
        _underWay.Count > 0 && _underWay.Values.Any(static backfill => backfill.Donor != IncarnationId.None);

    /// <summary>Asks for what is missing of every origin.</summary>
    public void RequestAll()
    {
        foreach (var (origin, progress) in origins.Others)
        {
            if (progress.HasGap)
                Request(origin, progress);
        }
    }

    /// <summary>Mutations of an origin have come: what is missing of it still is asked for.</summary>
    /// <param name="origin">The origin.</param>
    /// <param name="progress">What is held of it now.</param>
    /// <param name="before">The number up to which all was held before.</param>
    public void NoteReceived(IncarnationId origin, OriginProgress progress, long before)
    {
        if (!progress.HasGap)
            _underWay.Remove(origin);
        else if (progress.Applied > before && _underWay.TryGetValue(origin, out var backfill))
            backfill.NoteProgress(context.ElapsedMs + PatienceMs(backfill.Donor));
        else
            Request(origin, progress);
    }

    /// <summary>
    /// A donor has sent what it has; returns it where it holds more that no backlog reaches, so that a session is due.
    /// </summary>
    public Peer? OnEnd(BackfillEnd end)
    {
        if (origins.Find(end.Origin) is not { } progress || !_underWay.TryGetValue(end.Origin, out var backfill))
            return null;
        // What was asked for earlier may have been filled since, and its answer is late.
        var isHedgeFirst = end.From == backfill.HedgedFrom && end.Sent > 0;
        if ((backfill.Donor != end.Replica || backfill.From != end.From) && (!isHedgeFirst || context.Stage.IsServing))
        {
            // The donor's answer may be lost, so a hedge that has brought a part asks for the rest.
            if (isHedgeFirst && backfill.Donor != IncarnationId.None && progress.Applied >= end.From)
                backfill.HedgeAtMs = context.ElapsedMs;
            return null;
        }
        if (!progress.HasGap)
        {
            _underWay.Remove(end.Origin);
            return null;
        }
        backfill.IsAnswered = true;
        if (end.Sent > 0 && progress.Applied >= backfill.From)
        {
            backfill.Attempts = 0;
            backfill.UntilMs = 0;
            Request(end.Origin, progress);
            return null;
        }
        // Asked again with the next status, of the next candidate: an answer that brought nothing must not become a
        // loop.
        backfill.UntilMs = context.ElapsedMs + context.Settings.StatusIntervalMs;
        return end.Applied > progress.Applied ? peers.Find(end.Replica) : null;
    }

    /// <summary>A peer has named a position, so it can supply it.</summary>
    public void NoteHolder(IncarnationId holder, VersionVector position)
    {
        if (peers.Find(holder) is { } peer && !peers.HasDivergentHistory(peer))
            peer.Progress.OnPosition(position);
    }

    public void Clear() => _underWay.Clear();

    private void Request(IncarnationId origin, OriginProgress progress)
    {
        // A replica that loads a whole keyspace gets everything with it; asking for it twice would only delay that.
        if (!context.Stage.IsComplete || context.Stage.IsRecovering || context.Stage.HasStoppedLoading)
            return;
        if (!_underWay.TryGetValue(origin, out var backfill))
            _underWay.Add(origin, backfill = new Backfill());
        Hedge(origin, progress, backfill);
        if (backfill.UntilMs > context.ElapsedMs && !HasBetterDonor(origin, progress, peers.Find(backfill.Donor)))
            return;
        // Without a donor, each echo of a marker would only start the next.
        var donor = ChooseDonor(origin, progress, backfill.Attempts);
        if (donor == IncarnationId.None || MayBeInFlight(origin, progress, backfill))
            return;
        backfill.Attempts++;
        (backfill.Donor, backfill.IsAnswered, backfill.Marker) = (donor, false, default);
        backfill.From = progress.Applied + 1;
        backfill.UntilMs = context.ElapsedMs + PatienceMs(donor);
        backfill.HedgeAtMs = context.ElapsedMs + HedgeMs;
        Send(donor, origin, progress);
    }

    // From a donor that lags or is not judged yet, a marker soon tells whether the answer is lost or only slow.
    private long PatienceMs(IncarnationId donor) =>
        peers.Health.Of(donor) is { Answers: true, IsStuck: false } health
        && (health.State == HealthState.Lagging || !context.Stage.IsServing)
            ? HedgeMs
            : context.Settings.RequestTimeoutMs;

    // Statuses and positions overtake large mutations, and a slow answer outlasts any timeout.
    private bool MayBeInFlight(IncarnationId origin, OriginProgress progress, Backfill backfill)
    {
        var isFirst = backfill.Donor == IncarnationId.None;
        if (backfill.IsAnswered || (isFirst && (progress.Beyond.Count > 0 || !context.Stage.IsServing))
            || (isFirst ? SourceOf(origin) : peers.Find(backfill.Donor)) is not { } sender
            || sender.Health is not { IsHeard: true, IsPresent: true, IsStuck: false }
            || HasBetterDonor(origin, progress, sender)
            || context.Markers.MayRepeat(sender.Replica, ref backfill.Marker))
            return false;
        backfill.HedgeAtMs = Math.Min(backfill.HedgeAtMs, context.ElapsedMs + context.Times.TimeoutMs);
        return true;
    }

    // A peer that has only begun to lose messages still counts as healthy, as all do while this replica loads.
    private void Hedge(IncarnationId origin, OriginProgress progress, Backfill backfill)
    {
        var isNew = SourceOf(origin) is { } source && IsWaiting(source, origin) && IsNewMember(source);
        if ((context.ElapsedMs < backfill.HedgeAtMs && !(isNew && backfill.HedgedFrom <= progress.Applied))
            || peers.All.Where(peer => peer != (peers.Find(backfill.Donor) ?? SourceOf(origin)))
                .Where(peer => IsWaiting(peer, origin)
                    || ((isNew || !context.Stage.IsServing) && peer.Ready
                        && peer.Vector[origin].Number > progress.Applied))
                .MaxBy(peer => Promptness(peer, origin)) is not { } other)
            return;
        (backfill.HedgeAtMs, backfill.HedgedFrom) = (long.MaxValue, progress.Applied + 1);
        Send(other.Replica, origin, progress);
    }

    // Its publications arrive only once gossip has told it of this replica, and its link is not judged yet.
    private bool IsNewMember(Peer peer) =>
        context.Stage.IsServing && peers.Members.TryGetValue(peer.Member, out var member)
        && context.ElapsedMs - member.SinceMs < context.Times.SettleMs;

    private bool IsWaiting(Peer peer, IncarnationId origin) =>
        peer.Progress.Position[origin].Number > origins.AppliedOf(origin);

    private void Send(IncarnationId to, IncarnationId origin, OriginProgress progress)
    {
        context.Counters.BackfillsRequested++;
        context.Outbox.SendAtOnce(to, new BackfillRequest(context.Identity.Incarnation, origin, progress.Applied + 1));
    }

    // A new leader and its commands wait for these mutations, so a request does not wait for a donor that has failed.
    private bool HasBetterDonor(IncarnationId origin, OriginProgress progress, Peer? donor) =>
        donor is not null
        && Holders(origin, progress).Any(other => Promptness(other, origin) > Promptness(donor, origin));

    // Among lagging peers, one that waits with another's writes is likelier to answer than their origin.
    private int Promptness(Peer peer, IncarnationId origin) => (2 * peer.Health.Promptness)
        + (peer.Health.State == HealthState.Lagging && peer.Replica != origin && IsWaiting(peer, origin) ? 1 : 0);

    /// <summary>The holders that are most likely to answer, in turn.</summary>
    private IncarnationId ChooseDonor(IncarnationId origin, OriginProgress progress, int attempts)
    {
        // The failure detector is seconds late, but it also knows of a peer that does not hear this replica.
        var best = Holders(origin, progress)
            .GroupBy(peer => (Promptness: Promptness(peer, origin), IsReachable: peer.IsReachable))
            .Where(static rank => rank.Key.Promptness > 0 || rank.Key.IsReachable)
            .MaxBy(static rank => rank.Key);
        return best?.ElementAt(attempts % best.Count()).Replica ?? IncarnationId.None;
    }

    /// <summary>The origin first, or the leader for committed entries, and then the peers that hold more.</summary>
    private IEnumerable<Peer> Holders(IncarnationId origin, OriginProgress progress)
    {
        var source = SourceOf(origin);
        var others = peers.All.Where(peer => peer != source && peer.Ready
            && Math.Max(peer.Vector[origin].Number, peer.Progress.Position[origin].Number) > progress.Applied);
        return source is null ? others : others.Prepend(source);
    }

    private Peer? SourceOf(IncarnationId origin) =>
        peers.Find(origin == registrations.CommitOrigin ? context.Leader.Leader : origin);

    private sealed class Backfill
    {
        public MarkerWait Marker;
        public bool IsAnswered;
        public IncarnationId Donor;
        public long From;
        public long HedgedFrom;
        public int Attempts;
        public long UntilMs;
        public long HedgeAtMs = long.MaxValue;

        public void NoteProgress(long untilMs)
        {
            Marker = default;
            // After its answer, a donor has nothing more in flight to wait for.
            if (Donor != IncarnationId.None && !IsAnswered)
                UntilMs = Math.Max(UntilMs, untilMs);
        }
    }
}
