using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Entries;

// Until a replica serves, no ceiling protects it: it takes in whatever its folder and its peers have. So each kind of
// load asks here first, and the limit is the size at which the system would kill the process.
//
// * A recovery ends the process, since only a restart can change its outcome.
// * A transfer, a backfill, a live mutation, or a step of a return stops the replica. It keeps all that it has, takes
//   in nothing, and asks its peers for their size (DataSize). They treat it as absent.
//
// It goes on when that size fits. Its own memory may still be full of keys that the group has deleted, so its next sync
// session may take only the deletions. If it then stops again, the group must shrink further before the next attempt.

/// <summary>Why a replica has stopped loading.</summary>
/// <param name="UsedBytes">The memory of the data that it has.</param>
/// <param name="LimitBytes">The data that its memory has room for.</param>
/// <param name="NeededBytes">An estimate of the room that it needs.</param>
/// <param name="HasOnlyCopy">True if a restart would lose writes that only this replica has.</param>
public sealed record MemoryShortage(long UsedBytes, long LimitBytes, long NeededBytes, bool HasOnlyCopy);

/// <summary>Decides whether a load fits into memory, stops one that does not, and lets it go on.</summary>
internal sealed class LoadMemory(ReplicaContext context, Keyspace keyspace, DerivedMemory derived)
{
    /// <summary>A stopped load goes on with this part of the limit to spare, so that it does not stop at once.</summary>
    private const int MarginPart = 64;

    /// <summary>A recovery needs no buffers for peers, so a replica that has stopped loading can restart.</summary>
    private const long RecoverySlackBytes = 8 << 20;

    /// <summary>An attempt compares all digests, and may transfer much data in vain.</summary>
    private const long RetryMs = 60_000;

    private long _stoppedMs;
    private long _askAtMs;
    private long _refusedBytes;
    private long? _groupBytes;
    private long _triedBytes = long.MaxValue;
    private bool _mayTakeDeletions;

    /// <summary>Null unless it has stopped, and knows by how much it is short.</summary>
    public MemoryShortage? Shortage { get; private set; }

    /// <summary>The memory of a return's writes. Written by <see cref="HeldReturns"/>.</summary>
    public long HeldBytes { get; set; }

    /// <summary>The size of those that are on disk, and that its merge has yet to bring into memory.</summary>
    public long UnmergedBytes { get; set; }

    private bool IsStopped { get => context.Stage.IsOutOfMemory; set => context.Stage.IsOutOfMemory = value; }

    // An operator's limit replaces this one, as it does the ceiling. The machine may have swap.
    private long LimitBytes => context.Settings.LoadLimitBytes is > 0 and var bytes
        ? Math.Max(bytes, context.Settings.MemoryLimitBytes)
        : 0;

    private long MarginBytes => LimitBytes / MarginPart;

    private long UsedBytes => keyspace.ResidentBytes + derived.Bytes + HeldBytes;

    // A guess counts tombstones, so only another attempt shows whether keys were deleted.
    private bool IsGuessStale => _groupBytes is null && context.ElapsedMs - _stoppedMs >= RetryMs;

    public bool Fits(long bytes) => LimitBytes == 0 || UsedBytes + bytes <= LimitBytes;

    /// <summary>Whether the replica may take in so many bytes. If not, it stops. One that serves takes all.</summary>
    public bool Admit(long bytes)
    {
        if (context.Stage.IsServing || context.Stage.IsRecovering || (!IsStopped && Fits(bytes)))
            return true;
        if (!IsStopped && !_mayTakeDeletions)
            Stop(bytes);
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
    public MemoryShortage? OfRecovery(double share) => Fits(-RecoverySlackBytes)
        ? null
        : new(UsedBytes, LimitBytes, (long)(UsedBytes / (share > 0 ? share : 1)), HasOnlyCopy: false);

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
        if (context.Stage.IsServing && context.ActiveProtocol >= size.SinceProtocol)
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
        var neededBytes = NeededFor(groupBytes);
        var hasRoom = Fits(_refusedBytes + MarginBytes);
        var hasShrunk = neededBytes < _triedBytes - MarginBytes;
        var isWorthTrying = neededBytes <= LimitBytes && (hasRoom || hasShrunk);
        if (isWorthTrying || IsGuessStale)
        {
            (IsStopped, Shortage, _triedBytes, _mayTakeDeletions) = (false, null, neededBytes, !hasRoom);
            return;
        }
        _triedBytes = Math.Max(_triedBytes, neededBytes);
        var hasOnlyCopy = !context.Settings.Durable && HeldBytes > 0;
        Shortage = new(UsedBytes, LimitBytes, Math.Max(neededBytes, LimitBytes + MarginBytes), hasOnlyCopy);
    }

    private void Stop(long refusedBytes) =>
        (IsStopped, _stoppedMs, _refusedBytes, _groupBytes) = (true, context.ElapsedMs, refusedBytes, null);

    private DataSize OwnSize() =>
        new(context.Identity.Incarnation, keyspace.MemoryBytes + keyspace.ColdBytes, HasStopped: IsStopped);

    private void AskPeers()
    {
        if (context.ElapsedMs < _askAtMs || context.ActiveProtocol < ProtocolVersion.OneCapacity)
            return;
        _askAtMs = context.ElapsedMs + context.Settings.StatusIntervalMs;
        context.Outbox.BroadcastAtOnce(OwnSize());
    }

    // Peers that do not answer, as before protocol 20, still report their number of entries.
    private long? GuessGroupBytes(Peers peers)
    {
        if (context.ElapsedMs - _stoppedMs < context.Times.TimeoutMs)
            return null;
        var entries = peers.Serving().Max(static peer => (long?)peer.Entries) ?? keyspace.Count;
        return (long)((double)OwnSize().Bytes * entries / Math.Max(keyspace.Count, 1));
    }

    // As if the rest were as cold as the part that is here.
    private long NeededFor(long groupBytes)
    {
        var hotShare = (double)keyspace.MemoryBytes / OwnSize().Bytes;
        var dataBytes = (long)((groupBytes + UnmergedBytes) * hotShare);
        return dataBytes + derived.Bytes + HeldBytes + _refusedBytes;
    }
}
