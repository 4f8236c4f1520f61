using KvStore.Core.Log.Reading;

namespace KvStore.Core.Replication.Lifecycle;

// A load is a transaction. It empties the keyspace, but only appends to the data folder: a RebuildItem, the donor's
// entries, and a ReadyItem as its commit. No snapshot is taken before that, so the folder still has the old keyspace.
// If the donor is lost and no other node has a complete copy, the replica rolls the load back:
//
// 1. It reads the folder to find the items of its last complete keyspace.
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
        SettingAside,
        Restoring,
    }

    /// <summary>True while a snapshot would delete the files of the last complete keyspace.</summary>
    public bool NeedsOldFiles =>
        _context.Stage is { IsComplete: false, Salvage: null, LastCopy: not LastCopy.None };

    /// <summary>True while the rollback reads those files, so that no snapshot may begin.</summary>
    public bool IsRunning => _context.Stage.LastCopy == LastCopy.BeingRestored;

    /// <summary>True if a <see cref="Step"/> can make progress.</summary>
    public bool IsDue =>
        _context.Stage is { LastCopy: LastCopy.BeingRestored, IsSettingAside: false } && !_returns.Held.BlocksLoading;

    /// <summary>Reads about so many bytes.</summary>
    /// <param name="byteBudget">The size of the step.</param>
    /// <param name="open">Opens the folder, to which all items must have been written.</param>
    /// <exception cref="IOException">A file can't be read. The owner must <see cref="Cancel"/>.</exception>
    public void Step(int byteBudget, Func<IFolderReader> open)
    {
        ArgumentNullException.ThrowIfNull(open);
        if (_phase == Phase.SettingAside)
        {
            _returns.Rebuild.ClearContents();
            _phase = Phase.Restoring;
            return;
        }
        _reader ??= open();
        if (_phase == Phase.Searching)
            Search(_reader, byteBudget);
        else
            Restore(_reader, byteBudget);
    }

    /// <summary>Closes the folder. The replica begins again if it still needs its last copy.</summary>
    public void Cancel() => End(LastCopy.InFolder);

    internal void Begin() => _context.Stage.BeginRollback();

    private void Search(IFolderReader reader, int byteBudget)
    {
        _finder ??= new(reader);
        if (!reader.Step(byteBudget, _finder))
            return;
        if (_finder.Found is not { } found)
        {
            End(LastCopy.None);
            return;
        }
        CloseReader();
        (_phase, _restorer) = (Phase.SettingAside, new(this, found));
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
            Cancel();
    }

    private void End(LastCopy outcome)
    {
        CloseReader();
        (_phase, _finder, _restorer) = (Phase.Searching, null, null);
        _context.NeedsTick |= IsRunning;
        _context.Stage.EndRollback(outcome);
    }

    private void CloseReader()
    {
        _reader?.Dispose();
        _reader = null;
    }

    /// <summary>The items of a keyspace, by their numbers in the folder. The end is exclusive.</summary>
    private readonly record struct ItemRange(long Begin, long End);

    /// <summary>Finds the last keyspace that was complete when it was emptied.</summary>
    private sealed class CopyFinder(IFolderReader reader) : LogItemSink
    {
        private long _number;
        private long _begin;
        private bool _isComplete;

        public ItemRange? Found { get; private set; }

        public override void Apply(LogItem item)
        {
            _number++;
            if (item is ReadyItem)
                (_isComplete, Found) = (true, null);
            if (item is not RebuildItem)
                return;
            if (_isComplete && reader.Gaps == 0)
                Found = new(_begin, _number);
            (_begin, _isComplete) = (_number, false);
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
            item is MutationsItem or EntriesItem or FlushVersionItem or ExpiredItem or FinalExpiryItem or CollectedItem;
    }
}
