using KvStore.Core.Log.Reading;

namespace KvStore.Core.Replication.Persisting;

/// <summary>
/// The replica as its log sees it: recovery, sync notifications, the clock reservation and snapshots. The calling order
/// is described on <see cref="Replica"/>.
/// </summary>
/// <remarks>
/// Invariants: no stored vector precedes the data that it covers, so a sync begins only when every change is written.
/// Replaying an item twice changes nothing.
/// </remarks>
public sealed class Persistence
{
    private readonly ReplicaContext _context;
    private readonly Registrations _registrations;
    private readonly Contents _contents;
    private readonly Origins _origins;
    private readonly Returns _returns;
    private readonly Quorum _quorum;
    private readonly Groups _groups;
    private readonly ReplicaSnapshot _snapshot;
    private readonly ReplicaRecovery _recovery;

    // The watermark of the last snapshot or load. The tombstones above it come back with the log.
    private LoadSource _dropped = new(VersionVector.Empty, Clock: 0);

    internal Persistence(
        ReplicaContext context,
        Peers peers,
        Definitions definitions,
        Contents contents,
        MutationStream stream,
        Quorum quorum,
        Groups groups,
        Returns returns,
        ReplicaRecovery recovery,
        LoadRollback rollback)
    {
        (_context, _registrations, _contents, _origins) = (context, peers.Registrations, contents, stream.Origins);
        (_quorum, _groups, _returns) = (quorum, groups, returns);
        _snapshot = new(context, _registrations, definitions, contents, stream, returns.Held, groups.Store, quorum);
        (_recovery, Rollback) = (recovery, rollback);
        Salvage = new(context, _registrations, definitions, contents, _origins, quorum, returns.Held, _recovery);
        Pool = new(context, contents, _origins, quorum.Electorate, returns.Rebuild, LostBlocks);
    }

    /// <summary>The repair of a damaged folder.</summary>
    public Salvage Salvage { get; }

    /// <summary>The part of a repair in which damaged voters mend each other.</summary>
    public RepairPool Pool { get; }

    /// <summary>The return to the last complete keyspace after an interrupted load.</summary>
    public LoadRollback Rollback { get; }

    /// <summary>Whether the replica has a log.</summary>
    public bool IsDurable => _context.Settings.Durable;

    /// <summary>Set by an owner that syncs every write at once. A copy is then confirmed only after its sync.</summary>
    public bool SyncsAlways
    {
        get => _context.Durability.SyncsAlways;
        set => _context.Durability.SyncsAlways = value;
    }

    /// <inheritdoc cref="UnsyncedVotes.Boot"/>
    public ulong Boot
    {
        get => _context.Unsynced.Boot;
        set => _context.Unsynced.Boot = value;
    }

    /// <summary>The identity of the data folder, or of this process if there is no folder.</summary>
    public ReplicaId Folder => _context.Identity.Folder;

    /// <summary>Set while the log is replayed. Meanwhile the replica neither requests nor donates data.</summary>
    public bool IsRecovering
    {
        get => _context.Stage.IsRecovering;
        set
        {
            if (value)
            {
                _context.Stage.BeginRecovery();
                return;
            }
            _context.StoredProtocol.Require(ProtocolVersion.Oldest);
            _returns.Rebuild.EndRecovery();
            _context.NeedsTick = true;
        }
    }

    /// <summary>True if some changes reach the outbox, and so the log, only with the next flush.</summary>
    public bool HasUnwritten => IsDurable && HasPendingItems;

    /// <summary>
    /// Whether the clock reservation has room for a batch of writes. If not, call <see cref="ExtendClockReservation"/>
    /// and wait for the sync, to avoid <see cref="HasUnreservedVersions"/>.
    /// </summary>
    public bool MayStamp => _context.Reservation.MayStamp && !_context.AwaitsClockToRegister;

    /// <summary>
    /// True while a version exceeds the clock reservation on disk. Until the next sync, the owner must release no reply
    /// and no effect marked <see cref="Effect.AfterWrite"/>.
    /// </summary>
    public bool HasUnreservedVersions => _context.Reservation.IsExceeded;

    /// <summary>
    /// True if the keyspace was discarded or flushed since <see cref="BeginSnapshot"/>. Later chunks lack data that the
    /// claims cover, so the snapshot must not be published unless its last chunk was taken before.
    /// </summary>
    public bool IsSnapshotVoid => _contents.IsSnapshotVoid;

    /// <summary>
    /// The flushes of single databases, to be read after the last chunk and stored after the claims. They make no
    /// snapshot void, or a database that is flushed often would keep the others from ever being saved.
    /// </summary>
    public IEnumerable<LogItem> SnapshotFlushes => _snapshot.Flushes;

    /// <summary>
    /// True while this replica or a peer has tombstones. Their collection depends on what every replica has synced, so
    /// the owner must sync now and then, whatever its policy.
    /// </summary>
    public bool CollectionAwaitsSync => _contents.Tombstones > 0 || _registrations.HasReportedTombstones();

    /// <summary>True while a replica with a damaged log has not caught up. It cannot be the first to serve.</summary>
    public bool NeedsDonor => _context.Stage.NeedsDonor;

    /// <inheritdoc cref="Electorate.LastEntry"/>
    public long? LastEntry
    {
        get => _quorum.Electorate.LastEntry;
        set => _quorum.Electorate.LastEntry = value;
    }

    /// <summary>Whether the replayed files were written with history turned on.</summary>
    public bool HasTimeMarkers { get; private set; }

    /// <summary>Whether that history has a state that a rebuild has discarded.</summary>
    public bool HasDiscardedHistory { get; private set; }

    internal LostBlocks LostBlocks { get; } = new();

    private bool HasPendingItems => _origins.Pending.Length > 0 || _context.Outbox.HasUnwritten;

    /// <summary>Replays one item of a snapshot or the log, in written order. Replaying it twice is harmless.</summary>
    public void Restore(LogItem item)
    {
        HasDiscardedHistory |= HasTimeMarkers && item is RebuildItem;
        if (item is TimeItem or FlushMarkerItem)
            HasTimeMarkers = true;
        else
            _recovery.Apply(item);
        LostBlocks.Note(item);
        if (item is ReadyItem)
            _dropped = new(_context.Watermark.Collected, _context.Watermark.Clock);
    }

    /// <summary>Reports unreadable blocks of the snapshot before these items; false if recovery must stop.</summary>
    public bool TrySkipBlocks(IEnumerable<LogItem> next) => LostBlocks.TryNoteGap(next);

    /// <summary>Reports a loss that an operator has accepted. The replica votes once it has caught up.</summary>
    public void ForgetVote()
    {
        LoseVotes();
        _quorum.Electorate.IsLossAccepted = true;
    }

    /// <summary>Reports that the log may have lost votes. The replica serves, but votes only after syncing.</summary>
    public void DoubtVote() => LoseVotes();

    /// <summary>Reports that an operator has accepted the recovered part of a damaged folder as the keyspace.</summary>
    public void AcceptPart() => _context.Founding.AcceptPart();

    /// <summary>Creates the survey of this replica's damaged folder.</summary>
    public FolderSurvey CreateSurvey(SalvageReader reader) => new(reader, Folder)
    {
        MaxHeldBytes = _context.Settings.ValuesInMemoryBytes is > 0 and var bytes
            ? Math.Max(bytes, FolderSurvey.LeastHeldBytes)
            : long.MaxValue,
    };

    /// <summary>Reports a loss that no operator has accepted: see <see cref="NeedsDonor"/>.</summary>
    public void RequireDonor()
    {
        _context.Stage.RequireDonor();
        LoseVotes();
        if (!_context.Stage.IsComplete)
            return;
        // A damaged peer may have lost deletions, and can get them from here while their tombstones stay.
        _context.Watermark.Clear();
        _contents.InheritWatermark(_dropped.Collected, _dropped.Clock);
    }

    /// <summary>Reports a complete copy outside the cluster, beside which this replica founds no database.</summary>
    /// <param name="address">Its node; null if none is known.</param>
    public void ReportOutsideCopy(string? address) => _context.Founding.OutsideCopy = address;

    /// <summary>Why the seeds keep this replica from founding a database; null if they do not.</summary>
    public string? SeedObstacle
    {
        get => _context.Founding.SeedObstacle;
        set => _context.Founding.SeedObstacle = value;
    }

    /// <summary>Logs a new clock reservation with the next flush, unless a sufficient one is in flight.</summary>
    public void ExtendClockReservation() => _context.Reservation.Extend();

    /// <summary>Reports that the owner is about to flush, write and sync for the last time.</summary>
    public void StopCleanly() => _context.Unsynced.OnCleanStop();

    /// <summary>Reports that a sync begins. The replica must be flushed and its outbox written.</summary>
    public void SyncStarting()
    {
        if (HasPendingItems)
            throw new CorruptStateException("A sync began with unwritten changes, which its vector would cover.");
        // A restart discards an incomplete keyspace, so nothing in it counts as synced.
        _context.Durability.SyncStarting(
            _context.Stage.IsComplete ? _origins.Vector() : VersionVector.Empty, _registrations.Registry);
    }

    /// <summary>Reports that everything written before the last <see cref="SyncStarting"/> is on disk.</summary>
    public void SyncDone()
    {
        var wasAwaited = _groups.AwaitsSync;
        _context.Durability.SyncDone();
        _context.NeedsTick |= !_context.Stage.IsServing;
        _groups.SyncDone(wasAwaited);
    }

    /// <summary>
    /// Optionally reports that the last <see cref="SyncDone"/> has also marked its end, so that votes need not wait for
    /// a second sync. Recovery would now notice a loss of the synced data.
    /// </summary>
    public void SyncRecorded()
    {
        _context.Durability.SyncRecorded();
        _quorum.SyncRecorded();
    }

    /// <summary>Reports that a claim of that sync is synced too, so statuses may report the data as durable.</summary>
    /// <param name="isMarked">Whether this implies <see cref="SyncRecorded"/>.</param>
    public void SyncClaimed(bool isMarked = true)
    {
        _context.Durability.SyncClaimed();
        if (isMarked)
            SyncRecorded();
        _quorum.SyncClaimed();
        _groups.SyncClaimed();
    }

    /// <summary>
    /// Begins a snapshot; everything applied so far must be in the log. Returns its claims (vectors, registry, users),
    /// to be stored after the last chunk so that no vector precedes its data.
    /// </summary>
    public IReadOnlyList<LogItem> BeginSnapshot() => _snapshot.Begin();

    /// <summary>Passes on the next held writes that are only on disk. No chunk may be taken while true.</summary>
    /// <exception cref="IOException">They can't be read, so the snapshot must fail.</exception>
    public bool SnapshotReturns(int maxBytes, Action<LogItem> append) => _snapshot.NextReturns(maxBytes, append);

    /// <summary>Begins to read the cold values of the next chunks. Returns what the first should wait for.</summary>
    public Wait? FetchSnapshotChunk(ulong cursor, int maxBytes) => _snapshot.Fetch(cursor, maxBytes);

    /// <summary>Returns the next entries of the snapshot, valid until the next call.</summary>
    /// <param name="cursor">0 to begin. It is advanced, and is 0 again after the last chunk.</param>
    /// <param name="maxBytes">The approximate size; one record may exceed it.</param>
    /// <param name="spill">Writes at once the entries that would make the chunk too long.</param>
    /// <exception cref="IOException">A cold value can't be read, so the snapshot must fail.</exception>
    public EntriesItem SnapshotChunk(ref ulong cursor, int maxBytes, ISnapshotSpill? spill = null) =>
        _snapshot.Next(ref cursor, maxBytes, spill);

    /// <summary>Ends a snapshot. A failed one must be ended too, or it blocks tombstone collection for ever.</summary>
    public void EndSnapshot() => _snapshot.End();

    private void LoseVotes()
    {
        _quorum.Electorate.Forget();
        _groups.LoseVotes();
    }
}
