using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Replication.Streams;

/// <summary>
/// Gaps: publishing may lose messages, and every one that it loses is asked for by its number, of the origin while it
/// is there, else of any peer that holds more. What lies beyond a gap that no replica can fill reaches the others in
/// sessions, and the gap ends when the origin is closed; the number stays where it is, since a replica that is away may
/// come back with what is missing.
/// </summary>
internal sealed class Backfills(
    ReplicaContext context, Lifecycle lifecycle, Registrations registrations, Peers peers, Origins origins)
{
    private readonly Dictionary<IncarnationId, Backfill> _underWay = [];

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
            backfill.UntilMs = Math.Max(backfill.UntilMs, context.ElapsedMs + context.Settings.RequestTimeoutMs);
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
        if (backfill.Donor != end.Replica || backfill.From != end.From)
            return null;
        if (!progress.HasGap)
        {
            _underWay.Remove(end.Origin);
            return null;
        }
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

    /// <summary>Mutations of an origin are arriving: none are requested for a while.</summary>
    public void Postpone(IncarnationId origin) =>
        _underWay[origin] = new Backfill { UntilMs = context.ElapsedMs + context.Settings.RequestTimeoutMs };

    public void Clear() => _underWay.Clear();

    private void Request(IncarnationId origin, OriginProgress progress)
    {
        // A replica that loads a whole keyspace gets everything with it; asking for it twice would only delay that.
        if (!lifecycle.IsComplete)
            return;
        if (!_underWay.TryGetValue(origin, out var backfill))
            _underWay.Add(origin, backfill = new Backfill());
        if (backfill.UntilMs > context.ElapsedMs)
            return;
        var donor = ChooseDonor(origin, progress, backfill.Attempts++);
        if (donor == IncarnationId.None)
            return;
        backfill.Donor = donor;
        backfill.From = progress.Applied + 1;
        backfill.UntilMs = context.ElapsedMs + context.Settings.RequestTimeoutMs;
        context.Counters.BackfillsRequested++;
        context.Outbox.SendAtOnce(donor, new BackfillRequest(context.Identity.Incarnation, origin, backfill.From));
    }

    /// <summary>The origin first; where it is gone or does not answer, those that hold more, in turn.</summary>
    private IncarnationId ChooseDonor(IncarnationId origin, OriginProgress progress, int attempts)
    {
        var candidates = new List<IncarnationId>();
        if (peers.Find(origin) is { } self && peers.IsReachable(self))
            candidates.Add(origin);
        else if (origin == registrations.CommitOrigin && peers.Find(context.Leader.Leader) is { } leader)
            candidates.Add(leader.Replica);
        foreach (var peer in peers.All)
        {
            if (peer.Replica != origin
                && peer.Ready
                && peers.IsReachable(peer)
                && peer.Vector[origin].Number > progress.Applied)
                candidates.Add(peer.Replica);
        }
        if (candidates.Count == 0)
            candidates.AddRange(ReturningDonors(origin, progress));
        return candidates.Count == 0 ? IncarnationId.None : candidates[attempts % candidates.Count];
    }

    // After a partition, commands go to the leader as soon as it is heard, and wait for these mutations. The failure
    // detector takes seconds longer. These peers come last, because they may not hear this replica.
    private IEnumerable<IncarnationId> ReturningDonors(IncarnationId origin, OriginProgress progress) => peers.All
        .Where(peer => !peers.IsReachable(peer) && context.ElapsedMs - peer.HeardMs < context.Settings.LeaderTimeoutMs)
        .Where(peer => peer.Replica == origin || (peer.Ready && peer.Vector[origin].Number > progress.Applied))
        .Select(static peer => peer.Replica);

    private sealed class Backfill
    {
        public IncarnationId Donor;
        public long From;
        public int Attempts;
        public long UntilMs;
    }
}
