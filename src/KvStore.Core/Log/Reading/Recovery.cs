namespace KvStore.Core.Log.Reading;

// Recovery begins on a thread of its own while the actor systems start (EarlyRecovery). The store continues it in
// steps, and answers LOADING in between. It truncates only what a power cut can leave of unsynced writes. It refuses
// any other damage, and the node then begins a FolderRepair.
//
// Let E be the position of the first invalid record, and the claim the greatest synced position that any record or the
// marker states. A hole is an invalid record that is followed by valid ones.
//
//   E is before the claim                                                          refuse
//   a segment after E's unsealed one has a valid record                            refuse
//   the log ends before the marker's segment                                       refuse
//   the same, but no segment or snapshot is left                                   warn, and start empty
//   the marker's segment is shorter than allocated, and may have lost records      refuse
//   no valid record follows E (a torn tail)                                        truncate
//   a hole under the fsync policy "always"                                         refuse
//   a hole in a segment that began in this boot of the system, or an unknown one   refuse
//   a hole that is followed by the record of a clean stop                          refuse
//   any other hole                                                                 truncate
//
// Truncation is safe because a power cut takes only unsynced data, and E is not before the claim. But the claim lags
// behind the last fsync, so corruption of newly synced data can look the same.
// * Under "interval" and "never", a replica therefore reports data as durable only when a record that claims it is
//   synced too. An idle node writes an empty record for this. One corruption can then destroy the reported data or the
//   claim, but never both, so recovery detects it.
// * Under "always", replies follow the fsync immediately, so any hole may contain acknowledged data. The boot id, which
//   some containers regenerate, is too weak as evidence there.
// * A vote waits for one sync under every policy, and that sync also stores its own end in the segment's header
//   (VoteMark). A log that ends before this mark, but not before the claim, is in doubt: the power failed during the
//   sync, or the vote was sent and then damaged. Recovery truncates it, and the voter counts as one that has lost data.
//   This is protocol-aware recovery (Alagappan and others, 2018).
//
// Recovery cannot detect:
// * an older copy of the folder, or of a segment together with the marker,
// * the loss of writes below consensus, or of a clock reservation, in the last sync before a power cut.

/// <summary>
/// Reads a data folder at the start: the newest snapshot, then the log from where it began. In steps, so that the owner
/// can answer clients in between. It changes nothing in the folder: what it cuts is cut by the header of the segment
/// that the <see cref="LogWriter"/> begins.
/// </summary>
/// <remarks>
/// Fails closed: whatever is not exactly what was written stops it, with one exception. Bytes behind the last position
/// that is known to be synced are what the loss of power leaves of writes, and are cut and reported: a torn tail, with
/// no valid record behind it; and a hole with valid records behind it where <see cref="LogHeader.Boot"/> says that
/// power may have been lost since.
/// </remarks>
public sealed partial class Recovery : IDisposable
{
    /// <summary>The remedy that gives up a whole folder. It comes last, and deletes nothing.</summary>
    public const string LastResort =
        "Only if a peer serves the data, you can also move the folder aside, so that the node loads it again.";

    /// <summary>The remedies for a damaged folder, beginning with the one that loses the least.</summary>
    public const string Advice =
        "Keep the folder, because it may have the last copy of some data. Start all other nodes, also damaged ones, "
        + "and then this one again. Otherwise copy the folder, and start once with kv.log.accept-damage = on, "
        + "either to go on with the records that are still readable, or on a restored copy. " + LastResort;

    internal const string Malformed = "malformed record with a valid checksum: ";

    private readonly IDisk _disk;
    private readonly ReplicaId _replica;
    private readonly bool _acceptDamage;
    private readonly List<string> _snapshots = [];
    private readonly List<string> _leftovers = [];
    private readonly List<string> _markers = [];
    private SegmentMarker _marker;
    private SyncedMark? _synced;
    private Phase _phase;
    private SegmentChain _files = null!;
    private List<Segment> _chain = [];
    private IDiskFile? _file;
    private IDiskFile? _sealed;
    private LogPosition _replayFrom;
    private LogPosition _claim;
    private LogPosition _end;
    private long _finishedBytes;

    /// <summary>Creates a recovery; nothing is read before the first step.</summary>
    /// <param name="disk">The folder.</param>
    /// <param name="replica">Whose it must be.</param>
    /// <param name="acceptDamage">The operator's override: at damage, go on with what is before it.</param>
    public Recovery(IDisk disk, ReplicaId replica, bool acceptDamage = false)
    {
        ArgumentNullException.ThrowIfNull(disk);
        _disk = disk;
        _replica = replica;
        _acceptDamage = acceptDamage;
    }

    private enum Phase
    {
        Open,
        Snapshot,
        Segments,
        Spare,
        Tail,
        Unfinished,
        Done,
    }

    /// <summary>
    /// With true, damage that an operator could accept ends the log without an exception. The caller must then check
    /// <see cref="RecoveryReport.DeferredDamage"/> before it uses the result.
    /// </summary>
    public bool DefersDamage { get; init; }

    /// <summary>Is shown each record after its items were applied.</summary>
    public StoredItems? Replayed { get; init; }

    /// <summary>What was found; complete when the last step is done.</summary>
    public RecoveryReport Report { get; } = new();

    /// <summary>For the writers to go on from; null until the last step is done.</summary>
    public LogTail? Tail { get; private set; }

    /// <summary>Bytes of the files that have been dealt with.</summary>
    public long BytesDone => _phase == Phase.Done ? BytesTotal : Math.Min(BytesTotal, _finishedBytes + Offset);

    /// <summary>Bytes of all files, known after the first step.</summary>
    public long BytesTotal { get; private set; }

    private LogOwner Owner
    {
        get
        {
            var owner = _synced?.Owner ?? default;
            // A power cut alone must need no operator, and any lower bound will do.
            var isOnlyInDoubt = Report is { IsEndInDoubt: true, AcceptedDamage: false };
            return isOnlyInDoubt ? owner with { LastEntry = owner.LastEntry ?? 0 } : owner;
        }
    }

    private long Offset => _snapshot?.Offset ?? _reader?.Offset ?? 0;

    /// <summary>
    /// Goes on for about <paramref name="byteBudget"/> bytes; a record is not divided. True when the recovery is
    /// complete.
    /// </summary>
    /// <exception cref="CorruptLogException">The folder is damaged; <paramref name="sink"/> must not be
    /// used.</exception>
    /// <exception cref="IOException">A file can't be read.</exception>
    public bool Step(int byteBudget, ILogSink sink)
    {
        ArgumentNullException.ThrowIfNull(sink);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(byteBudget);
        var counting = new CountingSink(sink, Report);
        long budget = byteBudget;
        while (budget > 0 && _phase != Phase.Done)
        {
            try
            {
                Step(ref budget, counting);
            }
            catch (CorruptLogException error) when (MayPass(error) && _phase != Phase.Open)
            {
                Accept(error);
            }
        }
        return _phase == Phase.Done;
    }

    /// <summary>
    /// Closes the files at hand, but for the one that a complete recovery hands on in <see cref="Tail"/>.
    /// </summary>
    public void Dispose()
    {
        _spare?.Dispose();
        if (Tail is not null)
            return;
        _file?.Dispose();
        _sealed?.Dispose();
    }

    private void Step(ref long budget, ILogSink sink)
    {
        switch (_phase)
        {
            case Phase.Open:
                OpenFolder();
                break;
            case Phase.Snapshot:
                StepSnapshot(ref budget, sink);
                break;
            case Phase.Segments:
                StepSegment(ref budget, sink);
                break;
            case Phase.Spare:
                StepSpare(ref budget);
                break;
            case Phase.Tail:
                StepTail(ref budget);
                break;
            default:
                StepUnfinished(ref budget);
                break;
        }
    }

    private void OpenFolder()
    {
        long newest = 0;
        long unfinished = 0;
        foreach (var name in _disk.Files)
        {
            if (LogFormat.TrySnapshot(name, out var number))
            {
                newest = Math.Max(newest, number);
                _snapshots.Add(name);
            }
            else if (LogFormat.TryUnfinishedSnapshot(name, out number))
            {
                unfinished = Math.Max(unfinished, number);
                _leftovers.Add(name);
            }
            else if (SegmentMarker.Parse(name) is { } marker)
            {
                // The names are in order, so the newest comes last.
                _marker = marker;
                _markers.Add(name);
                using var file = _disk.Open(name);
                _synced = SyncedMark.Newer(_synced, SyncedMark.Read(file, _replica));
            }
        }
        _files = SegmentChain.Read(_disk.Files, _disk.Open, _replica, PassOrThrow);
        Report.WasEmpty = newest == 0 && _files.Files.Count == 0;
        BytesTotal = _files.Files.Sum(static s => s.Length);
        // Not the number of one that was not completed: its file is deleted when the next may be under way already.
        _nextSnapshot = Math.Max(newest, unfinished) + 1;
        if (newest > 0)
            OpenSnapshot(newest);
        BuildChain();
        Report.Snapshot = _snapshotName;
        if (_snapshot is not null)
            _phase = Phase.Snapshot;
        else
            BeginSegments();
    }

    private void BuildChain()
    {
        try
        {
            _chain = _files.Build(_replayFrom.Segment);
        }
        catch (CorruptLogException error) when (MayPass(error))
        {
            ReportAccepted(error);
            _chain = [.. _files.Forward(_replayFrom.Segment)];
        }
    }

    // No disk fault leaves a valid checksum, so a malformed record may be a newer release's.
    private bool MayPass(CorruptLogException error) =>
        _acceptDamage || (DefersDamage && !error.What.StartsWith(Malformed, StringComparison.Ordinal));

    private void PassOrThrow(CorruptLogException error)
    {
        if (!MayPass(error))
            throw error;
        ReportAccepted(error);
    }

    // The damage ends the log: what was applied before it stays.
    private void Accept(CorruptLogException error)
    {
        ReportAccepted(error);
        if (_phase == Phase.Snapshot)
            DropLog();
        else if (_phase == Phase.Segments)
            _end = new LogPosition(_chain[_index].Number, _recordAt);
        Complete();
    }

    private void ReportAccepted(CorruptLogException error, string? outcome = null)
    {
        Report.AcceptedDamage = true;
        if (!_acceptDamage)
            Report.DeferredDamage ??= error;
        outcome ??= _acceptDamage
            ? "Accepted because kv.log.accept-damage is on: the log is cut there."
            : "The log is cut there, and the unreadable data is loaded from the peers.";
        Report.Cut($"{error.File}, offset {error.Offset}: {error.What}. {outcome}");
    }

    private void DropLog()
    {
        _file?.Dispose();
        _file = null;
        _chain = [];
        _end = LogPosition.Origin;
    }

    private void Complete()
    {
        Report.StoppedCleanly &= Report.Cuts.Count == 0;
        var kept = _chain.Select(static s => s.Number).Where(n => n <= _end.Segment).ToList();
        _leftovers.AddRange(_files.Files.Where(s => !kept.Contains(s.Number)).Select(static s => s.Name));
        Report.Segments = kept.Count;
        var next = Math.Max(_files.LastNumber, _marker.Segment) + 1;
        Tail = new LogTail(_replica, _end, next, _file, UnsyncedSeal(), kept, _nextSnapshot, _snapshots, _leftovers)
        {
            Claimed = _claim,
            Owner = Owner,
            Markers = _markers,
        };
        _phase = Phase.Done;
    }

    // A segment gets its first record when the one before it is wholly synced, its seal included.
    private IDiskFile? UnsyncedSeal()
    {
        if (_end.Offset == LogHeader.Size && _file is not null)
            return _sealed;
        _sealed?.Dispose();
        return null;
    }

    /// <summary>Counts what goes by.</summary>
    private sealed class CountingSink(ILogSink sink, RecoveryReport report) : ILogSink
    {
        public bool TrySkipTo(ReadOnlyMemory<byte> items) => sink.TrySkipTo(items);

        public ItemCounts Apply(ReadOnlyMemory<byte> items, int version)
        {
            var counts = sink.Apply(items, version);
            report.Items += counts.Items;
            report.Mutations += counts.Mutations;
            report.Entries += counts.Entries;
            return counts;
        }
    }
}
