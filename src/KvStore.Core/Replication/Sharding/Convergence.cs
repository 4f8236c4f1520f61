namespace KvStore.Core.Replication.Sharding;

// The sender counts its backlog in bytes: changed members, whole keys and chunks in flight. It asks for the fence only
// while that is below 1 MiB. A key with more than that to send is large, and waits until the first copy of all keys is
// over. If clients write faster than the move copies, it holds them in three stages:
//
// * If small changes exceed 8 MiB, all writers of the moving ranges wait until half are sent.
// * If one pass has not caught up, the writers of large keys wait until the move ends.
// * If two passes have not, all writers of the moving ranges wait until the move ends.
//
// The sender announces the hold, and each node suspends its own clients' commands, so they get no timeout
// (HeldWriters). Reads go on. A hold lapses within 6 s if the importer stops answering or the fence cannot begin. It
// does not see keys that a script has not declared. A large write just before the fence prolongs the fence by its copy.
//
// A move writes a slice whenever the WriteWindow has had room, so a lagging peer does not slow it. While a peer is more
// than 3 to 6 s behind, the import goes on, but no fence begins and passes hold no writers.

/// <summary>
/// Makes a move end whatever clients write, like auto-converge in the live migration of virtual machines. A pass may
/// send twice the backlog that it began with. After one that has not caught up, the writers of large keys wait. After
/// two, all writers of the moving ranges do.
/// </summary>
internal sealed class Convergence(SlotMove move, MoveParts parts, RangeReader reader)
{
    /// <summary>Small changes may queue up to this many times the work of a fence, also during the walk.</summary>
    private const int MaxQueuedFences = 8;

    private readonly ReplicaContext _context = parts.Context;
    private readonly HashSet<ulong> _keys = [];
    private (bool HoldsAll, int Keys) _sent;
    private long _repeatAtMs;
    private long _behindAtMs;
    private long? _passEndBytes;
    private int _failedPasses;
    private bool _isFull;

    /// <summary>The running time at which the first pass failed; null if none has.</summary>
    public long? OutrunAtMs { get; private set; }

    // Writers would wait in vain for a fence that needs an absent replica, or one that is far behind.
    private bool MayFence => parts.Barrier.Missing.Length == 0
        && parts.Directory.Find(move.Importer) is { Missing: "", Move.Stage: not MoveStage.Waiting };

    /// <summary>Begins, repeats or ends the hold. Call it only while the importer answers.</summary>
    public void Settle(long backlogBytes)
    {
        _isFull = reader.Changes.SmallBytes > MaxQueuedFences * reader.FewBytes / (_isFull ? 2 : 1);
        if (reader.HasWalked && backlogBytes >= reader.FewBytes && MayFence)
        {
            JudgePass(backlogBytes);
        }
        else if (_context.RunningMs - _behindAtMs > HeldWriters.LeaseMs)
        {
            (_passEndBytes, _failedPasses, OutrunAtMs) = (null, 0, null);
            _keys.Clear();
        }
        Announce(_isFull || _failedPasses > 1);
    }

    private void JudgePass(long backlogBytes)
    {
        _behindAtMs = _context.RunningMs;
        if (reader.Changes.TakenBytes + reader.Changes.Bytes > _passEndBytes)
        {
            (_passEndBytes, _failedPasses) = (null, _failedPasses + 1);
            OutrunAtMs ??= _context.RunningMs;
        }
        _passEndBytes ??= reader.Changes.TakenBytes + (2 * backlogBytes);
        if (_failedPasses == 0)
            return;
        foreach (var key in reader.Changes.Large.Select(static large => large.Key).Prepend(reader.BulkKey))
        {
            if (_keys.Count == MoveHold.MaxKeys)
                break;
            if (key is not null)
                _keys.Add(MoveHold.HashOf(key));
        }
    }

    private void Announce(bool holdsAll)
    {
        var state = (holdsAll, _keys.Count);
        // A hold lapses unless it is repeated, so its end needs no repeat.
        var isRepeatDue = state != (false, 0) && _context.RunningMs >= _repeatAtMs;
        if (state == _sent && !isRepeatDue)
            return;
        (_sent, _repeatAtMs) = (state, _context.RunningMs + _context.Settings.StatusIntervalMs);
        var hold = new MoveHold(move.Attempt, holdsAll, [.. _keys]);
        parts.HeldWriters.OnHold(hold);
        _context.Outbox.Announce(hold);
    }
}
