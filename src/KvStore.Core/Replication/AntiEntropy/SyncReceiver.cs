using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.AntiEntropy;

// Anti-entropy makes replicas converge, whatever the mutation streams have lost (MutationStream). In a sync session, a
// receiver compares a Merkle tree of three levels with a donor's: the root, 64 partitions and 16,384 slots. For the
// slots that differ, it pulls the following in chunks (SyncReceiver.Ranges.cs):
//
// 1. The entries that its version vector does not cover.
// 2. The digests again, because under load every slot differs briefly. It repeats this while the difference at least
//    halves.
// 3. A list of the entries in the remaining slots, each as a 64-bit hash of the key, the version and 32 bits of the
//    content hash. A member is listed with its name too. The hash of the key uses the receiver's own seed, so the
//    receiver can look keys up directly, and clients cannot construct collisions.
// 4. The listed entries that it lacks, has in an older version, or has with different content.
//
// Steps 1 and 2 only save work. The result is correct because every slot either compared equal or was listed and
// received. The donor captures its version vector before it reads any data, so the receiver ends with everything that
// this vector covers. If a slot still differs, the receiver has newer data, and invites the donor to a session in the
// other direction. Digests are most of the traffic of a small difference, at 4 KB for each partition that differs.
//
// SyncScheduler starts a session every kv.anti-entropy.interval with one peer in turn, when a member becomes reachable,
// for a gap that no backlog can fill, and on `kv repair`. A join is a session without the comparison, and an
// interrupted join resumes by comparing with any donor. A session pauses for kv.anti-entropy.pause between chunks,
// unless a gap or a vote waits for it.
//
// Sessions also repair corrupt memory (SuspectRepair), and undo the last writes of a lost leader (Truncation).

/// <summary>
/// The session in which this replica receives; there is at most one. Comparing keyspaces and receiving what differs is
/// one mechanism for joining, for gaps that no backlog reaches, and for anti-entropy: a replica that has next to
/// nothing receives the whole keyspace, every other one only the slots whose digests differ.
/// </summary>
internal sealed partial class SyncReceiver(
    ReplicaContext context,
    Peers peers,
    Contents contents,
    MutationStream stream,
    SuspectRepair suspects,
    Truncation truncation)
{
    /// <summary>A request that nothing answers is made this often before the session is given up.</summary>
    private const int MaxAttempts = 3;

    /// <summary>
    /// A keyspace that has less than this part of the donor's is not worth comparing: digests of all slots are a
    /// quarter of a megabyte, and a sixteenth is little to receive twice.
    /// </summary>
    private const int WorthComparing = 16;

    private SyncSession? _session;
    private SyncSession? _completed;
    private LoadSource? _newSource;
    private ulong _sessions;

    // The hash of the registry against which the session was last checked.
    private ulong _registry;

    /// <summary>The session under way; null when there is none.</summary>
    public SyncSession? SyncSession => _session;

    /// <summary>True while this replica receives entries, or can't serve before it has.</summary>
    public bool IsTransferring =>
        _session is { } session && (session.HasReceived || session.Reason == SyncSessionReason.Loading);

    /// <summary>Begins a session with a peer.</summary>
    public void Start(Peer donor, SyncSessionReason reason)
    {
        if (context.Stage.HasStoppedLoading)
            return;
        donor.Sync.OnBegun();
        // A truncation needs the lists of a comparison.
        var mayBeWhole = !context.Stage.IsServing && !truncation.IsRunning;
        var isWhole = mayBeWhole && contents.Keyspace.Count * WorthComparing <= donor.Entries;
        _session = new SyncSession(donor.Replica, ++_sessions, reason, isWhole, peers.Registry.Hash)
        {
            DonorVote = donor.Vote,
            DonorBeyond = donor.Sync.WantedBeyond,
            OwnCommit = stream.Origins.AppliedOf(peers.Registrations.CommitOrigin),
        };
        _registry = peers.Registry.Hash;
        context.Counters.SyncSessionsStarted++;
        if (!isWhole)
        {
            CompareSlots(_session, new SyncRange(), DigestRequest.Root);
            return;
        }
        // Little was here, and it is not known whether the donor has it.
        _session.HasMore = contents.Keyspace.Count > 0;
        var ranges = Math.Clamp(context.Settings.TransferWindow, 1, Keyspace.Partitions);
        for (var i = 0; i < ranges; i++)
        {
            var range = new SyncRange();
            range.Receive(Keyspace.Partitions * i / ranges, (Keyspace.Partitions * (i + 1) / ranges) - 1, SlotSet.All);
            _session.Ranges.Add(range);
            Request(_session, range);
        }
    }

    /// <summary>The session that was completed in this turn; null where none was.</summary>
    public SyncSession? TakeCompleted()
    {
        var completed = _completed;
        _completed = null;
        return completed;
    }

    /// <summary>
    /// The source of a load that must begin with an empty keyspace; null if the last message began none. The caller
    /// empties the replica, and passes that message in again.
    /// </summary>
    public LoadSource? TakeNewSource()
    {
        var source = _newSource;
        _newSource = null;
        return source;
    }

    /// <summary>
    /// Both ways: a receiver that still differs afterwards invites the donor to receive in its turn. An invited session
    /// does not invite, so that keyspaces which differ for other reasons, as under writes, do not keep each other busy.
    /// </summary>
    public void InviteIfMore(SyncSession session)
    {
        if (session.Reason != SyncSessionReason.Invited
            && (session.HasMore || !session.Flushes.Covers(contents.Keyspace.Flushes)))
            context.Outbox.SendAtOnce(session.Donor, new RepairInvite(context.Identity.Incarnation));
    }

    /// <summary>The donor does not know this replica to be registered, or does not serve.</summary>
    public void OnRefused(TransferRefused refused)
    {
        if (_session is { } session && refused.Replica == session.Donor && refused.Transfer == session.Id)
            GiveUp(session);
    }

    /// <summary>Asks again for what did not come in time, and gives up a donor that does not answer.</summary>
    public void Check()
    {
        FollowRegistry();
        if (context.Stage.HasStoppedLoading)
            Abandon();
        if (_session is not { } session)
            return;
        if (peers.Find(session.Donor) is not { } donor)
        {
            GiveUp(session);
            return;
        }
        foreach (var range in session.Ranges)
        {
            if (range.UntilMs > context.ElapsedMs)
                continue;
            if (!range.IsPausing && donor.Health is { IsPresent: true, IsStuck: false }
                && !context.Markers.MayRepeat(donor.Replica, ref range.Marker))
                continue;
            // A donor that has also stopped sending statuses must not delay the sessions that a change of voters needs.
            var isSilent = context.Stage.IsServing && !donor.IsHeard;
            if (!range.IsPausing
                && (++range.Attempts >= MaxAttempts || isSilent || donor.Health.IsStuck || MayChange(donor)))
            {
                GiveUp(session);
                return;
            }
            Request(session, range);
        }
    }

    /// <summary>Ends the session if the registry has changed so that its donor's answers no longer count.</summary>
    public void FollowRegistry()
    {
        if (_session is not { } session || _registry == peers.Registry.Hash)
            return;
        _registry = peers.Registry.Hash;
        if (!peers.Registry.IsCurrent(session.Donor))
        {
            GiveUp(session);
        }
        else if (context.Stage.IsServing && session.Vector is null)
        {
            // The first answer may be of the old registry, and ignored. Starting again is faster than its timeout.
            RestartIfOutdated();
        }
    }

    /// <summary>Schedules a serving replica's session anew if it began under another registry.</summary>
    public void RestartIfOutdated()
    {
        if (_session is not { } session || session.Registry == peers.Registry.Hash || !context.Stage.IsServing)
            return;
        _session = null;
        peers.Find(session.Donor)?.Sync.Schedule(session.Reason);
    }

    /// <summary>What it was to bring is no longer what this replica needs.</summary>
    public void Abandon() => _session = null;

    // A damaged folder may have a later record than the donor, which takes none from a replica without data. Any other
    // empty replica may have the record of a fork.
    private TermRecord? RecordExpectedOf(IncarnationId donor)
    {
        var theirs = peers.Find(donor)?.Status?.Term;
        var isRepairing = context.Stage is { IsComplete: false, Salvage: not null };
        return isRepairing && theirs?.Number < context.Term?.Number ? theirs : context.Term;
    }

    // Each loss costs a timeout, so a loading replica first tries every other donor once.
    private bool MayChange(Peer donor) => !context.Stage.IsServing && peers.Serving().Any(
        other => other != donor && other is { Sync.Failures: 0, Health: { IsHeard: true, IsStuck: false } }
            && peers.Registrations.IsAgreed(other.Replica));

    /// <summary>Claims what the donor held, where everything has been compared and merged.</summary>
    /// <remarks>
    /// The claim is the last donor's vector, whatever came from others before it: every slot was either equal to that
    /// donor's or has been received from it, so this keyspace dominates all that the donor's did when the session
    /// began. That is why a session which broke off leaves nothing to remember but the entries it brought: only a
    /// transfer that was continued with another donor without comparing would have to claim the least of both vectors.
    /// </remarks>
    private void CompleteIfDone(SyncSession session)
    {
        if (session.Ranges.Count > 0)
            return;
        _session = null;
        if (session.LacksRoom)
        {
            contents.LoadLimit.OnDeletionsTaken();
            return;
        }
        _completed = session;
        context.Counters.SyncSessionsCompleted++;
        if (session.IsWhole)
            context.Counters.TransfersCompleted++;
        AdoptCollected();
        truncation.OnCompleted(session);
        stream.Cover(session.Vector!, session.Donor);
        if (peers.Find(session.Donor) is not { } donor)
            return;
        var sharedCommit = Math.Min(session.OwnCommit, session.Vector![peers.Registrations.CommitOrigin].Number);
        if (session.IsPartial)
            donor.Sync.OnPartlyCompleted(session.Id, context.ElapsedMs + SuspectRepair.RetryMs);
        else
            donor.Sync.OnCompleted(session.Id, session.Registry, session.DonorBeyond, sharedCommit);
        if (!context.Stage.IsComplete)
            peers.Registrations.Donor = donor.ReplicaId;
        if (donor.Sync is { Repair: { } repair, Due: not SyncSessionReason.Requested })
            donor.Sync.OnRepaired(session.Advance(repair, isDone: true));
    }

    /// <summary>What the donors of a keyspace that was not complete had collected is what this one knows of.</summary>
    private void AdoptCollected()
    {
        if (context.Stage.Source is not { Clock: > 0 } source)
            return;
        contents.InheritWatermark(source.Collected, source.Clock);
        context.Outbox.Persist(new CollectedItem(context.Watermark.Collected, context.Watermark.Clock));
    }

    /// <summary>
    /// What was merged stays, and the next session finds it: it goes on where this one ended, with whatever donor.
    /// </summary>
    public void GiveUp(SyncSession session)
    {
        _session = null;
        context.Counters.SyncSessionsFailed++;
        if (peers.Find(session.Donor) is not { } donor)
            return;
        donor.Sync.OnFailed(retryMs: context.ElapsedMs + context.Settings.RequestTimeoutMs);
        if (session.Reason is not (SyncSessionReason.Loading or SyncSessionReason.Periodic))
            donor.Sync.Schedule(session.Reason);
    }

    /// <summary>
    /// Whether what the donor sends may be merged; where it knows another registry, what it sends is asked for again. A
    /// replica that loads begins with nothing, and begins again if what it has came from a keyspace that had collected
    /// up to elsewhere: a deletion that was removed between two chunks would not come, while an older value might have,
    /// from a message on its way. The others cease to collect as soon as they know this one to be registered.
    /// </summary>
    private bool MayMerge(
        SyncSession session, ulong registry, VersionVector theirs, VersionVector collected, ulong collectedClock)
    {
        if (registry != ReplicaContext.WithTerm(peers.Registry.Hash, RecordExpectedOf(session.Donor)))
            return false;
        // The donor is about to drop those writes or to lift their boundary, or to catch up.
        if (stream.Origins.Boundaries.AreCrossedBy(theirs) || truncation.IsBehind(theirs, collected))
        {
            GiveUp(session);
            return false;
        }
        if (context.Stage.IsComplete)
        {
            // One of the two has lost something, and finds it out by a status.
            if (stream.Origins.Vector().CoversCollected(collected)
                && theirs.CoversCollected(context.Watermark.Collected))
                return true;
            GiveUp(session);
            return false;
        }
        if (session.Vector is null)
        {
            // Whatever the donor, or another that has heard it, has drawn so far, this replica writes above.
            context.Clock.Observe(collectedClock);
            context.Clock.Observe(theirs[session.Donor].Clock);
            if (context.Stage.Source?.Clock != collectedClock || HoldsMoreOfClosed(theirs))
            {
                _newSource = new(collected, collectedClock);
                return false;
            }
            // Of one watermark two donors may know unlike vectors; only that of the last is covered at the end.
            context.Stage.LoadFrom(new LoadSource(collected, collectedClock));
        }
        if (context.Stage.Source?.Clock == collectedClock)
            return true;
        _session = null;
        if (peers.Find(session.Donor) is { } donor && peers.Registrations.IsAgreed(donor.Replica))
            Start(donor, session.Reason);
        return false;
    }

    /// <summary>
    /// Whether something is held of an origin that the donor has closed without it: this replica took it before the
    /// donor knew it to be registered, and so before the donor asked for it.
    /// </summary>
    private bool HoldsMoreOfClosed(VersionVector theirs)
    {
        foreach (var (origin, mark) in theirs)
        {
            if (mark.IsClosed && stream.Origins.Find(origin) is { } held
                && (held.Applied > mark.Number || held.HoldsBeyond))
                return true;
        }
        return false;
    }
}
