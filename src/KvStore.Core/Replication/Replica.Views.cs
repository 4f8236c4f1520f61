using KvStore.Core.Replication.AntiEntropy;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Entries;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Streams;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication;

/// <content>What commands and people see of it.</content>
public sealed partial class Replica
{
    /// <summary>
    /// The identity of this process start, under which it numbers the mutations that it accepts; another after it has
    /// discarded what it had, since the others may have agreed that the old one is at its end.
    /// </summary>
    public IncarnationId Incarnation => _context.Identity.Incarnation;

    /// <summary>
    /// The identity of the data folder, under which its files are written; of this process where there is none.
    /// </summary>
    public ReplicaId Folder => _context.Identity.Folder;

    /// <summary>
    /// The identity of the data: of the data folder, or of this process where there is none; another after the replica
    /// has given up what it had, since what was given up stays forgotten.
    /// </summary>
    public ReplicaId ReplicaId => _context.Identity.ReplicaId;

    /// <summary>This process as the cluster knows it; another after <see cref="Rename"/>.</summary>
    public string Member => _context.Identity.Member;

    /// <summary>False while it loads: then it neither answers clients, nor acknowledges, nor donates.</summary>
    public bool Ready => _lifecycle.IsServing;

    /// <summary>
    /// True when the keyspace is one that has served: it lacks what was written since, and nothing else. It may be the
    /// first to serve where no replica does.
    /// </summary>
    public bool IsComplete => _lifecycle.IsComplete;

    /// <summary>The users that were made while nodes ran.</summary>
    public IEnumerable<RegisteredUser> Users => _users.Registry.Users;

    /// <summary>Is called when <see cref="Users"/> have changed.</summary>
    public Action? UsersChanged
    {
        get => _users.Changed;
        set => _users.Changed = value;
    }

    /// <summary>Unix milliseconds of the current turn.</summary>
    public long NowMs => _context.NowMs;

    /// <summary>Milliseconds of this process, for intervals: no wall clock that is set back sets them back.</summary>
    public long ElapsedMs => _context.ElapsedMs;

    /// <summary>When its process started, in Unix milliseconds by its own clock.</summary>
    public long StartedMs => _context.StartedMs;

    /// <summary>Counts since the start.</summary>
    public ReplicaCounters Counters => _context.Counters;

    /// <summary>The bounds and intervals, as they are now.</summary>
    public ReplicaSettings Settings => _context.Settings;

    /// <summary>Bytes of mutations kept for backfills.</summary>
    public long BacklogBytes => _stream.Backlog.Bytes;

    /// <summary>
    /// Origins of which something is missing here that another replica may have. It falls to 0 where replicas can talk
    /// to each other.
    /// </summary>
    public int OriginsWithGaps => _origins.Others.Values.Count(static p => p.HasGap);

    /// <summary>Number of the last mutation that was accepted here.</summary>
    public long LastNumber => _origins.Pending.Last;

    /// <summary>
    /// True while something waits that <see cref="Flush"/> can put into the outbox. Acknowledgements of a replica that
    /// loads can't leave yet: an owner that flushed for their sake would do nothing else until it is done.
    /// </summary>
    public bool NeedsFlush => _stream.NeedsFlush || AsksVoters;

    /// <summary>Whether this replica votes on what is read and written above level one.</summary>
    public bool IsVoting => _quorum.Electorate.IsVoting;

    /// <summary>Which running voters cannot vote yet, and for whom they wait; null if all of them can.</summary>
    public string? PendingVoters => _quorum.Electorate.Pending;

    /// <summary>Whether an operator took the vote from this replica.</summary>
    public bool HasLostVote => Registry.Find(ReplicaId) is { VoteChanges: > 0, Votes: false };

    /// <summary>True while a question to the voters waits for the next flush.</summary>
    public bool AsksVoters => _quorum.NeedsFlush;

    /// <summary>
    /// In how many milliseconds <see cref="CheckBallots"/> is to be called, for commands at level linearizable; null
    /// where the next tick is soon enough.
    /// </summary>
    public long? BallotsDueMs => _quorum.Proposer.DueMs;

    /// <summary>Keys that this replica has promised to a coordinator which has not ended with them yet.</summary>
    public int OpenPromises => _quorum.OpenPromises;

    /// <summary>
    /// True while a voter's answer waits for what was written to be synced, whatever the policy says of syncs.
    /// </summary>
    public bool AwaitsSync => _quorum.AwaitsSync;

    /// <summary>
    /// True while something waits to be written: what was executed so far is on disk only after the next flush.
    /// </summary>
    public bool HasUnwritten => _context.Settings.Durable && (_origins.Pending.Length > 0 || _log.HasUnwritten);

    /// <summary>
    /// Whether the clock reservation has room for a batch of writes. Where not, <see cref="ExtendClockReservation"/>
    /// and wait for the sync, so as not to cause <see cref="HasUnreservedVersions"/>.
    /// </summary>
    public bool MayStamp => _clock.MayStamp;

    /// <summary>
    /// True while a version is stamped beyond the clock reservation on disk. Until the next sync ends that, the owner
    /// must release no reply and no effect that is <see cref="Effect.AfterWrite"/>.
    /// </summary>
    public bool HasUnreservedVersions => _clock.IsExceeded;

    /// <summary>The memory limit in bytes, 0 for none, and what a write does when it is exceeded.</summary>
    public (long Bytes, EvictionPolicy Eviction) MemoryLimit =>
        (_context.Settings.MemoryLimitBytes, _context.Settings.Eviction);

    /// <summary>
    /// The greatest clock that was stamped, received or recovered, as milliseconds since 1970 and a counter.
    /// </summary>
    public string ClockReading =>
        $"{_context.Clock.Last >> HybridClock.CounterBits}.{_context.Clock.Last & ((1UL << HybridClock.CounterBits) - 1)}";

    /// <summary>
    /// As <see cref="Vector"/>, of what is on stable storage and known there to be; the same where there is no log.
    /// Nothing while this replica loads: its keyspace is not what a vector claims.
    /// </summary>
    public VersionVector Synced => _origins.Synced;

    /// <summary>What every registered replica had synced when the watermark was drawn.</summary>
    public VersionVector Collected => _watermark.Collected;

    /// <summary>Tombstones whose version's clock is at or below this are removed.</summary>
    public ulong CollectedClock => _watermark.Clock;

    /// <summary>Who may hold data, as this replica knows it.</summary>
    public ReplicaRegistry Registry => _registrations.Registry;

    /// <summary>
    /// The registered replicas, this one included, ordered by name and store; of one that has come back as another only
    /// that.
    /// </summary>
    public IReadOnlyList<RegisteredView> Replicas => _directory.Replicas;

    /// <summary>The peers, ordered by member.</summary>
    public IReadOnlyList<PeerView> Peers => _directory.Peers;

    /// <summary>
    /// The registered replicas that tombstones wait for: those that are away, and those that have not said yet that
    /// they know this registry; ordered by name and store.
    /// </summary>
    public IReadOnlyList<RegisteredView> AwaitedForCollection => Data.Tombstones == 0 ? [] : _directory.Awaited;

    /// <summary>
    /// Origins that are gone, and of which this replica has not found yet that all there is of them is here: collection
    /// waits for them.
    /// </summary>
    public IReadOnlyCollection<IncarnationId> OpenOrigins => _closer.Open;

    /// <summary>True while this replica receives entries, or can't serve before it has.</summary>
    public bool IsTransferring => _receiver.IsTransferring;

    /// <summary>The session under way; null when there is none.</summary>
    public SyncSessionView? CurrentSyncSession => _scheduler.Current;

    /// <summary>Peers that a session is to be had with, behind the one under way.</summary>
    public int SyncSessionsDue => _scheduler.Due;

    /// <summary>The sessions that were asked for last, one for each peer, ordered by name.</summary>
    public IReadOnlyList<RepairView> Repairs => _scheduler.Repairs;

    /// <summary>The last conflicts that came to light here.</summary>
    public ConflictJournal Conflicts => _conflicts.Journal;

    /// <summary>The slots whose entries can't be trusted until a session has gone over them, in order.</summary>
    public IReadOnlyList<int> SuspectSlots => _contents.Keyspace.SuspectSlots;

    /// <summary>The last slot whose records were found to be other than they were written; -1 for none.</summary>
    public int LastMismatchedSlot => _contents.Keyspace.LastMismatch;

    /// <summary>Why client writes are refused, in a sentence; null while they are not. As of the last tick.</summary>
    public string? Refusal => _guard.Refusal;

    /// <summary>Why this replica gave up what it had the last time, for the log; null where it never has.</summary>
    public string? RebuildReason => _registrar.RebuildReason;

    /// <summary>
    /// True while the owner must save the keyspace (<see cref="Data"/>) in a synced backup, and then call
    /// <see cref="CompleteSetAside"/>. Meanwhile the keyspace does not change, and the replica does not load.
    /// </summary>
    public bool MustSetAside => _lifecycle.HasUnsavedContents;

    /// <summary>A second established database in this cluster; null if there is none.</summary>
    public RivalDatabase? Rival => _generations.Rival;

    /// <summary>Why <c>kv.cluster.wait-for-majority</c> keeps this replica from serving; null if it does not.</summary>
    public string? AwaitedMajority => Ready ? null : _bootstrap.AwaitedMajority;

    /// <summary>
    /// True when the keyspace was given up since the snapshot began, or all up to a new flush version was dropped:
    /// chunks from now on lack what its claims are about, and the log that says why may not be synced when the snapshot
    /// is. It must not be published, unless the last chunk was taken before.
    /// </summary>
    public bool IsSnapshotVoid => _contents.IsSnapshotVoid;

    /// <summary>
    /// True while the owner takes in what is on disk: then this replica neither asks nor gives, and waits.
    /// </summary>
    public bool IsRecovering
    {
        get => _lifecycle.IsRecovering;
        set
        {
            if (value)
                _lifecycle.BeginRecovery();
            else
                _rebuild.EndRecovery();
        }
    }

    /// <summary>Where clients reach this node, for the others to tell people; empty where they do not.</summary>
    public string Gateway
    {
        get => _status.Gateway;
        set => _status.Gateway = value;
    }

    /// <summary>
    /// The name of the node that has an incarnation id; where the registry no longer knows it, the id in hexadecimal.
    /// </summary>
    public string NameOf(IncarnationId incarnation) => _directory.NameOf(incarnation);

    /// <summary>
    /// How many peers that serve have applied all that was accepted here up to a number, and written it to their logs.
    /// </summary>
    public int CountHolding(long number)
    {
        var count = 0;
        foreach (var peer in _peers.All)
        {
            if (peer.Ready && peer.Acknowledged >= number && _peers.IsReachable(peer))
                count++;
        }
        return count;
    }

    /// <summary>What a client that is answered now has seen, to take along to another node.</summary>
    public SessionToken Session() => _sessions.Current();

    /// <summary>Whether this replica has all that a client has seen on another.</summary>
    /// <param name="token">What the client has seen.</param>
    /// <param name="isLate">Whether it has waited for its time.</param>
    public SessionStanding StandingOf(SessionToken token, bool isLate = false) => _sessions.StandingOf(token, isLate);

    /// <summary>
    /// How many peers that serve have all that was accepted here up to a number on their disks, as far as they have
    /// said: twice a second.
    /// </summary>
    public int CountSynced(long number)
    {
        var count = 0;
        foreach (var peer in _peers.All)
        {
            if (peer.Ready && peer.Synced[Incarnation].Number >= number && _peers.IsReachable(peer))
                count++;
        }
        return count;
    }

    /// <summary>Whether it has a log.</summary>
    public bool IsDurable => _context.Settings.Durable;

    /// <summary>The last mutation accepted here that is on this replica's own disk, with all before it.</summary>
    public long SyncedNumber => _origins.Synced[Incarnation].Number;

    /// <summary>What this keyspace holds of every origin, its own included.</summary>
    public VersionVector Vector() => _origins.Vector();

    /// <summary>The keyspace, for a simulation that looks between two turns.</summary>
    internal Keyspace Keyspace => _contents.Keyspace;

    /// <summary>The mutations that are kept for backfills, as above.</summary>
    internal Backlog Backlog => _stream.Backlog;

    /// <summary>The mutations that were accepted and not yet published, as above.</summary>
    internal PendingMutations Pending => _origins.Pending;
}
