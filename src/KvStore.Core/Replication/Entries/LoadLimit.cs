using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Entries;

// Until a replica serves, no ceiling protects it: it takes in whatever its folder and its peers have. So each kind of
// load asks here first. Its memory ends where the system would kill the process. Its disk ends where no snapshot would
// fit, since it could then never drop the data again.
//
// * A recovery ends the process, since only a restart can change its outcome.
// * A transfer, a backfill, a live mutation, or a step of a return stops the replica. It keeps all that it has, takes
//   in nothing, and asks its peers for their size (DataSize). They treat it as absent.
//
// It goes on when that size fits. It may still be full of keys that the group has deleted, so its next sync session may
// take only the deletions. If it then stops again, the group must shrink further before the next attempt.

/// <summary>Decides whether a load fits, stops one that does not, and lets it go on.</summary>
internal sealed class LoadLimit(ReplicaContext context, Keyspace keyspace, Capacity capacity)
{
    /// <summary>A stopped load goes on with this part of the limit to spare, so that it does not stop at once.</summary>
    private const int MarginPart = 64;

    /// <summary>A recovery needs no buffers for peers, so a replica that has stopped loading can restart.</summary>
    private const long RecoverySlackBytes = 8 << 20;

    /// <summary>An attempt compares all digests, and may transfer much data in vain.</summary>
    private const long RetryMs = 60_000;

    private BoundKind _lacking;
    private long _stoppedMs;
    private long _askAtMs;
    private long _refusedBytes;
    private long? _groupBytes;
    private long _triedBytes = long.MaxValue;
    private bool _mayTakeDeletions;

    /// <summary>Null unless it has stopped, and knows by how much it is short.</summary>
    public LoadShortage? Shortage { get; private set; }

    /// <summary>The memory of a return's writes. Written by <see cref="HeldReturns"/>.</summary>
    public long HeldBytes { get; set; }

    /// <summary>The size of those that are on disk, and that its merge has yet to bring into memory.</summary>
    public long UnmergedBytes { get; set; }

    private bool IsStopped { get => context.Stage.HasStoppedLoading; set => context.Stage.HasStoppedLoading = value; }

    // An operator's limit replaces a lower one, as it does the ceiling. The machine may have swap.
    private Room Memory => new(
        BoundKind.Memory,
        UsedBytes: keyspace.ResidentBytes + capacity.Derived.Bytes + HeldBytes,
        LimitBytes: context.Settings.LoadLimitBytes is > 0 and var bytes
            ? Math.Max(bytes, context.Settings.MemoryLimitBytes)
            : 0);

    // Complete contents are worth serving even on a full disk.
    private Room Disk => context.Stage.IsComplete
        ? new(BoundKind.Disk, UsedBytes: 0, LimitBytes: 0)
        : new(BoundKind.Disk, capacity.Disk.DataBytes, capacity.Disk.LoadBytes);

    // A guess counts tombstones, so only another attempt shows whether keys were deleted.
    private bool IsGuessStale => _groupBytes is null && context.ElapsedMs - _stoppedMs >= RetryMs;

    /// <summary>Whether the memory has room for so many more bytes.</summary>
    public bool Fits(long bytes) => Memory.Fits(bytes);

    /// <summary>Whether the replica may take in so many bytes. If not, it stops. One that serves takes all.</summary>
    public bool Admit(long bytes)
    {
        if (context.Stage.IsServing || context.Stage.IsRecovering)
            return true;
        if (IsStopped)
            return false;
        var tightest = Memory.Fits(bytes) ? Disk : Memory;
        if (tightest.Fits(bytes))
            return true;
        if (!_mayTakeDeletions)
            Stop(tightest.Kind, bytes);
        return false;
    }

    /// <summary>The same for a step of a merge, which no sync session follows.</summary>
    public bool AdmitMerge(long bytes)
    {
        _mayTakeDeletions = false;
        return Admit(bytes);
    }

    /// <summary>Reports the end of a sync session that has left out the values.</summary>
    public void OnDeletionsTaken() => _mayTakeDeletions = false;

    /// <summary>The shortage of a recovery that has read a share of its folder; null if it may go on.</summary>
    public LoadShortage? OfRecovery(double share)
    {
        // A replay deletes faster than the ticks free the memory.
        if (!Fits(0))
            keyspace.ReclaimAll();
        if (Fits(-RecoverySlackBytes))
            return null;
        var (kind, usedBytes, limitBytes) = Memory;
        return new(kind, usedBytes, limitBytes, (long)(usedBytes / (share > 0 ? share : 1)), HasOnlyCopy: false);
    }

    public void Receive(DataSize size, Peers peers)
    {
        if (peers.Find(size.Replica) is not { } peer || peers.HasDivergentHistory(peer))
            return;
        if (!size.HasStopped)
        {
            _groupBytes = size.Bytes;
            return;
        }
        peer.StoppedLoadingMs = context.ElapsedMs;
        if (context.Stage.IsServing)
            context.Outbox.SendAtOnce(peer.Replica, OwnSize());
    }

    public void Tick(Peers peers)
    {
        if (context.Stage.IsServing)
            (Shortage, _triedBytes, _mayTakeDeletions) = (null, long.MaxValue, false);
        if (!IsStopped)
            return;
        AskPeers();
        if ((_groupBytes ?? GuessGroupBytes(peers)) is not { } groupBytes)
            return;
        var room = _lacking == BoundKind.Disk ? Disk : Memory;
        var (neededBytes, marginBytes) = (NeededFor(groupBytes) + _refusedBytes, room.LimitBytes / MarginPart);
        var hasRoom = room.Fits(_refusedBytes + marginBytes);
        var hasShrunk = neededBytes < _triedBytes - marginBytes;
        var isWorthTrying = room.Fits(neededBytes - room.UsedBytes) && (hasRoom || hasShrunk);
        if (isWorthTrying || IsGuessStale)
        {
            (IsStopped, Shortage, _triedBytes, _mayTakeDeletions) = (false, null, neededBytes, !hasRoom);
            return;
        }
        _triedBytes = Math.Max(_triedBytes, neededBytes);
        neededBytes = Math.Max(neededBytes, room.LimitBytes + marginBytes);
        var hasOnlyCopy = !context.Settings.Durable && HeldBytes > 0;
        Shortage = new(room.Kind, room.UsedBytes, room.LimitBytes, neededBytes, hasOnlyCopy);
    }

    private void Stop(BoundKind lacking, long refusedBytes)
    {
        (IsStopped, _lacking, _refusedBytes) = (true, lacking, refusedBytes);
        (_stoppedMs, _groupBytes) = (context.ElapsedMs, null);
    }

    private DataSize OwnSize() =>
        new(context.Identity.Incarnation, keyspace.MemoryBytes + keyspace.ColdBytes, HasStopped: IsStopped);

    private void AskPeers()
    {
        if (context.ElapsedMs < _askAtMs)
            return;
        _askAtMs = context.ElapsedMs + context.Settings.StatusIntervalMs;
        context.Outbox.BroadcastAtOnce(OwnSize());
    }

    // Peers that do not answer still report their number of entries.
    private long? GuessGroupBytes(Peers peers)
    {
        if (context.ElapsedMs - _stoppedMs < context.Times.TimeoutMs)
            return null;
        var entries = peers.Serving().Max(static peer => (long?)peer.Entries) ?? keyspace.Count;
        return (long)((double)OwnSize().Bytes * entries / Math.Max(keyspace.Count, 1));
    }

    // As if the rest were like the part that is here.
    private long NeededFor(long groupBytes)
    {
        double ownBytes = OwnSize().Bytes;
        if (_lacking == BoundKind.Disk)
            return (long)(groupBytes * (capacity.Disk.DataBytes / ownBytes));
        var hotBytes = (long)((groupBytes + UnmergedBytes) * (keyspace.MemoryBytes / ownBytes));
        return hotBytes + capacity.Derived.Bytes + HeldBytes;
    }

    /// <summary>The use of the memory or the disk. A limit of 0 is none.</summary>
    private readonly record struct Room(BoundKind Kind, long UsedBytes, long LimitBytes)
    {
        public bool Fits(long bytes) => LimitBytes == 0 || UsedBytes + bytes <= LimitBytes;
    }
}
