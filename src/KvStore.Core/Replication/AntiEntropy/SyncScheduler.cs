using KvStore.Core.Memory;
using KvStore.Core.Slots;

namespace KvStore.Core.Replication.AntiEntropy;

/// <summary>
/// When to have a session, and with which peer: the most urgent reason first, then the peer that has waited longest.
/// </summary>
internal sealed class SyncScheduler(
    ReplicaContext context, Registrations registrations, Peers peers, Contents contents, Origins origins,
    SyncReceiver receiver)
{
    private ulong _intervals;
    private long _nextIntervalMs;
    private long _nextSuspectMs;
    private long _missed;
    private bool _isRefetching;

    /// <summary>Why a wrong clock keeps this replica from leading and from backing up; null if none does.</summary>
    public string? ClockFault =>
        context.Time.Fault ?? (_isRefetching ? "it is fetching values that a wrong clock expired early" : null);

    /// <summary>The session under way; null when there is none.</summary>
    public SyncSessionView? Current => receiver.SyncSession?.View(peers.Find(receiver.SyncSession.Donor)?.Member ?? "");

    /// <summary>Peers that a session is to be had with, behind the one under way.</summary>
    public int Due => peers.All.Count(static p => p.Sync.Due != SyncSessionReason.None);

    /// <summary>The sessions that were asked for last, one for each peer, ordered by name.</summary>
    public IReadOnlyList<RepairView> Repairs =>
        [
            .. peers.All.Where(static p => p.Sync.Repair is not null)
                .Select(View)
                .OrderBy(static v => v.Peer, StringComparer.Ordinal),
        ];

    /// <summary>Has a session with every peer that serves, one after the other; with how many.</summary>
    public int Repair()
    {
        var scheduled = 0;
        foreach (var peer in peers.Serving())
        {
            peer.Sync.RequestRepair(peer.Name);
            scheduled++;
        }
        StartDue();
        return scheduled;
    }

    /// <summary>A peer has received of this replica, and still differs.</summary>
    public void OnInvite(RepairInvite invite)
    {
        if (peers.Find(invite.Replica) is not { } peer)
            return;
        peer.Sync.Schedule(SyncSessionReason.Invited);
        StartDue();
    }

    /// <summary>No backlog reaches what is missing here, and the peer holds it.</summary>
    public void OnGap(Peer peer)
    {
        Hurry();
        if (context.Stage.IsServing)
            peer.Sync.Schedule(SyncSessionReason.Gap);
        else if (receiver.SyncSession is null && registrations.IsAgreed(peer.Replica))
            receiver.Start(peer, SyncSessionReason.Loading);
        StartDue();
    }

    /// <summary>Compares keyspaces with the next peer where the interval has passed.</summary>
    public void CheckInterval()
    {
        var interval = context.Settings.AntiEntropyIntervalMs;
        if (interval == 0 || !context.Stage.IsServing || context.ElapsedMs < _nextIntervalMs)
            return;
        var isFirst = _nextIntervalMs == 0;
        // Replicas that were started together should not all be at it together.
        var jitter = (long)(ByteHash.Mix(
            context.Identity.Incarnation.Value ^ 0x9e3779b97f4a7c15, ++_intervals ^ 0xd6e8feb86659fd93) % 1024);
        _nextIntervalMs = context.ElapsedMs + interval - (interval / 4 * jitter / 1024);
        if (!isFirst)
            NextServing()?.Sync.Schedule(SyncSessionReason.Periodic);
    }

    /// <summary>Asks a peer for what was in slots whose memory has changed by itself.</summary>
    public void CheckSuspects()
    {
        if (contents.Keyspace.SuspectSlots.Count == 0
            || !context.Stage.IsServing
            || receiver.SyncSession is not null
            || context.ElapsedMs < _nextSuspectMs)
            return;
        if (NextServing() is not { } peer)
            return;
        _nextSuspectMs = context.ElapsedMs + SuspectRepair.RetryMs;
        peer.Sync.Schedule(SyncSessionReason.Suspect);
        StartDue();
    }

    /// <summary>Asks the peers for values that have expired here before their renewal arrived, or too early.</summary>
    public void CheckMissing()
    {
        _isRefetching = (context.Stage.IsServing && peers.Serving().Any() && contents.Expiry.MarkEarly())
            || (_isRefetching && peers.All.Any(p => p.IsHeard && MayFetchMissing(p)));
        var (now, ever) = contents.Keyspace.Missing;
        if (ever == _missed || !context.Stage.IsServing)
            return;
        _missed = ever;
        if (now == 0)
            return;
        foreach (var peer in peers.Serving())
            peer.Sync.Schedule(SyncSessionReason.Returned);
    }

    /// <summary>Whether values are missing here, and a session that may bring them from a peer is yet to end.</summary>
    public bool MayFetchMissing(Peer peer) =>
        contents.Keyspace.Missing is { Now: > 0, Ever: var ever }
        && (ever != _missed || peer.Sync.Due != SyncSessionReason.None || receiver.SyncSession?.Donor == peer.Replica);

    /// <summary>Whether values of these ranges may be absent here although a peer has them.</summary>
    public bool MayLackValues(RangeSet ranges) =>
        ClockFault is not null
        || (!contents.Keyspace.RangesWithMissing.Within(ranges).IsEmpty
            && peers.All.Any(p => MayFetchMissing(p) || !p.IsReachable));

    /// <summary>Lets the running session go on without pauses, because commits may wait for it or the next.</summary>
    public void Hurry() => receiver.SyncSession?.DelaysGap = true;

    /// <summary>Begins the session that is due, where none is under way.</summary>
    public void StartDue()
    {
        if (!context.Stage.IsServing || !registrations.IsRegistered
            || peers.All.All(static p => p.Sync.Due == SyncSessionReason.None))
            return;
        var due = peers.Serving()
            .Where(
                p => p.Sync.Due != SyncSessionReason.None
                    && (p.Sync.Due >= SyncSessionReason.Gap || !AwaitsBackfill(p))
                    && p.IsHeard
                    && p.Sync.RetryMs <= context.ElapsedMs
                    && registrations.IsAgreed(p.Replica))
            .OrderBy(static p => p.Health is { IsStuck: true } or { Disk.IsFault: true })
            .ThenByDescending(static p => p.Sync.Due)
            .ThenByDescending(static p => p.Sync.Due == SyncSessionReason.Gap ? p.Health.Promptness : 0)
            // Peers whose sessions keep failing must not take every turn.
            .ThenBy(static p => p.Sync.RetryMs)
            .ThenBy(static p => p.Sync.LastSession)
            .ThenBy(static p => p.Replica)
            .FirstOrDefault();
        if (due is { Sync.Due: SyncSessionReason.Gap })
            Hurry();
        // A round may wait for the gap, so a donor behind a bad link must not keep the only session.
        if (due is { Sync.Due: SyncSessionReason.Gap } && receiver.SyncSession is { } running
            && peers.Find(running.Donor)?.Health.Promptness < due.Health.Promptness)
            receiver.GiveUp(running);
        if (due is not null && receiver.SyncSession is null)
            receiver.Start(due, due.Sync.Due);
    }

    // A session would show a dead process's last transactions entry by entry. If no backlog has them, it is a gap.
    private bool AwaitsBackfill(Peer peer) => peer.Vector.Any(theirs => registrations.IsGone(theirs.Key)
        && theirs.Value.Number > origins.AppliedOf(theirs.Key) && origins.Find(theirs.Key) is not { IsClosed: true });

    private Peer? NextServing() =>
        peers.Serving().OrderBy(static p => p.Sync.LastSession).ThenBy(static p => p.Replica).FirstOrDefault();

    private RepairView View(Peer peer)
    {
        var view = peer.Sync.Repair! with { Sent = peer.Sync.EntriesSent };
        if (view.IsDone)
            return view;
        // The session is had all the same when the peer reports again; a client that watches need not wait for that.
        if (!peer.IsReachable || peer.Health.StatusAgeMs >= context.Settings.SilenceMs)
            return view.Failed();
        return receiver.SyncSession is { } session && session.Donor == peer.Replica
            ? session.Advance(view, isDone: false)
            : view;
    }
}
