using KvStore.Core.Log.Reading;

namespace KvStore.Core.Replication.Lifecycle;

// A load is a transaction. It empties the keyspace, but only appends to the data folder: a RebuildItem, the donor's
// entries, and a ReadyItem as its commit. No snapshot is taken before that, so the folder still has the old keyspace.
// If the donor is lost and no other node has a complete copy, the replica rolls the load back:
//
// 1. It reads the folder to find the items of its last complete keyspace, and waits until the disk has room for them.
// 2. It begins a rebuild, which sets the loaded part aside and empties the keyspace.
// 3. It reads the folder again, and applies and logs those items.
//
// The replica is then where it was before the load. It founds a database on that keyspace, or sets it aside to load
// another. A crash or a new donor can interrupt any step, since the old items stay until a keyspace is complete.

/// <summary>
/// Restores the last complete keyspace from the data folder after an interrupted load. Its owner calls
/// <see cref="Step"/> while one <see cref="IsDue"/>.
/// </summary>
public sealed class LoadRollback
{
    /// <summary>The disk must have this part more than the estimate, for the log's segments.</summary>
    private const int MarginPart = 4;

    /// <summary>About the size of an item in the log without its records.</summary>
    private const int ItemBytes = 48;

    private readonly ReplicaContext _context;
    private readonly Returns _returns;
    private readonly Registrar _registrar;
    private readonly LogItemSink _recovery;
    private Phase _phase;
    private IFolderReader? _reader;
    private CopyFinder? _finder;
    private Restorer? _restorer;

    internal LoadRollback(ReplicaContext context, Returns returns, Registrar registrar, LogItemSink recovery)
    {
        (_context, _returns, _registrar, _recovery) = (context, returns, registrar, recovery);
    }

    private enum Phase
    {
        Searching,
        AwaitingRoom,
        SettingAside,
        Restoring,
        Damaged,
    }

    /// <summary>True while a snapshot would delete the files of the last complete keyspace.</summary>
    public bool NeedsOldFiles =>
        _context.Stage is { IsComplete: false, Salvage: null, LastCopy: not LastCopy.None };

    /// <summary>True while the rollback reads those files, so that no snapshot may begin.</summary>
    public bool IsRunning => _context.Stage.LastCopy == LastCopy.BeingRestored;

    /// <summary>Why the running rollback does not advance; null if it does. A step now and then tries again.</summary>
    public string? Obstacle { get; private set; }

    /// <summary>True if a <see cref="Step"/> can make progress.</summary>
    public bool IsDue =>
        _context.Stage is { LastCopy: LastCopy.BeingRestored, IsSettingAside: false } && !_returns.Held.BlocksLoading;

    /// <summary>Reads about so many bytes.</summary>
    /// <param name="byteBudget">The size of the step.</param>
    /// <param name="freeBytes">The free space on the disk, after a backup of the keyspace.</param>
    /// <param name="open">Opens the folder, to which all items must have been written.</param>
    /// <exception cref="IOException">A file can't be read. The owner must call <see cref="OnFailed"/>.</exception>
    public void Step(int byteBudget, long freeBytes, Func<IFolderReader> open)
    {
        ArgumentNullException.ThrowIfNull(open);
        switch (_phase)
        {
            case Phase.Searching:
                Obstacle = null;
                Search(_reader ??= open(), byteBudget);
                break;
            case Phase.AwaitingRoom:
                SetPartAsideIfRoom(freeBytes);
                break;
            case Phase.SettingAside:
                _returns.Rebuild.ClearContents();
                _phase = Phase.Restoring;
                break;
            case Phase.Restoring:
                Restore(_reader ??= open(), byteBudget);
                break;
            default:
                break;
        }
    }

    /// <summary>Reports a failed read. The next step begins again.</summary>
    public void OnFailed(string error)
    {
        Reset();
        Obstacle = $"its old data can't be read: {error}";
    }

    /// <summary>Closes the folder. The replica begins again if it still needs its last copy.</summary>
    public void Cancel() => End(LastCopy.InFolder);

    internal void Begin() => _context.Stage.BeginRollback();

    private void Search(IFolderReader reader, int byteBudget)
    {
        _finder ??= new(reader);
        if (!reader.Step(byteBudget, _finder))
            return;
        CloseReader();
        if (_finder.Found is not null)
            _phase = Phase.AwaitingRoom;
        else if (reader.Gaps > 0)
            (_phase, Obstacle) = (Phase.Damaged, "its old data is damaged, which a restart will report");
        // The disk had no room for both, so a snapshot has replaced it.
        else
            End(LastCopy.None);
    }

    // Without room, the log would stop halfway, and no snapshot could free any.
    private void SetPartAsideIfRoom(long freeBytes)
    {
        var found = _finder!.Found!.Value;
        var neededBytes = found.Bytes + (found.Bytes / MarginPart);
        if (neededBytes > freeBytes)
        {
            Obstacle = $"restoring its old data needs {neededBytes - freeBytes} more bytes of free disk space";
            return;
        }
        (_phase, _restorer, Obstacle) = (Phase.SettingAside, new(this, found), null);
        _registrar.TryRebuild(
            new Finding.InterruptedLoad(), "its load was interrupted, and no node with a complete copy serves");
    }

    private void Restore(IFolderReader reader, int byteBudget)
    {
        var restorer = _restorer!;
        var isFolderRead = reader.Step(byteBudget, restorer);
        // The rebuild has given up the claims to these mutations.
        _returns.Rebuild.ForgetClaims();
        if (restorer.IsDone)
            End(LastCopy.Restored);
        // The files have been damaged since the search, which the next search will find.
        else if (isFolderRead)
            Reset();
    }

    private void Reset()
    {
        CloseReader();
        (_phase, _finder, _restorer, Obstacle) = (Phase.Searching, null, null, null);
    }

    private void End(LastCopy outcome)
    {
        Reset();
        _context.NeedsTick |= IsRunning;
        _context.Stage.EndRollback(outcome);
    }

    private void CloseReader()
    {
        _reader?.Dispose();
        _reader = null;
    }

    /// <summary>The items of a keyspace, by their numbers in the folder. The end is exclusive.</summary>
    private readonly record struct ItemRange(long Begin, long End, long Bytes);

    /// <summary>Finds the last keyspace that was complete when it was emptied.</summary>
    private sealed class CopyFinder(IFolderReader reader) : LogItemSink
    {
        private long _number;
        private long _begin;
        private long _bytes;
        private bool _isComplete;

        public ItemRange? Found { get; private set; }

        public override void Apply(LogItem item)
        {
            _number++;
            _bytes += item switch
            {
                MutationsItem mutations => mutations.Message.Records.Length + ItemBytes,
                EntriesItem entries => entries.Records.Length + ItemBytes,
                _ => 0,
            };
            if (item is ReadyItem)
                (_isComplete, Found) = (true, null);
            if (item is not RebuildItem)
                return;
            if (_isComplete && reader.Gaps == 0)
                Found = new(_begin, _number, _bytes);
            (_begin, _bytes, _isComplete) = (_number, 0, false);
        }
    }

    private sealed class Restorer(LoadRollback rollback, ItemRange range) : LogItemSink
    {
        private long _number;

        public bool IsDone => _number >= range.End;

        public override void Apply(LogItem item)
        {
            if (IsDone || rollback._reader!.Gaps > 0)
                return;
            _number++;
            if (_number <= range.Begin || !ChangesKeyspace(item))
                return;
            rollback._recovery.Apply(item);
            rollback._context.Outbox.PersistNow(item);
        }

        // The identity, the registry, the definitions and the votes stay as they are now.
        private static bool ChangesKeyspace(LogItem item) =>
            item is MutationsItem or EntriesItem or FlushVersionItem or ExpiredItem or FinalExpiryItem or CollectedItem
                or TruncationItem;
    }
}
