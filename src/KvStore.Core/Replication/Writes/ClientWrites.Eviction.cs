using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Writes;

// An eviction is a deletion. Under a volatile policy its tombstone is backdated: its version is one clock tick above
// the newest entry of the key. So any later write wins, even one from the other side of a partition, which may have
// removed the deadline. Writes without a deadline skip that tick. The tombstone also has the clock at which it was
// written, and marks and the watermark count it by that clock.
//
// A collection with a member that is newer than its expiry entry is not evicted until all peers' writes up to that
// member's clock have arrived.

/// <content>Deletes keys to stay within the memory limit and the disk's ceiling.</content>
public sealed partial class ClientWrites
{
    /// <summary>Keys and members that one call may evict: about two milliseconds of the owner's turn.</summary>
    private const int EvictionsPerSlice = 1_000;

    /// <summary>Writes wait this long for tombstones to be collected: three syncs under the laziest policy.</summary>
    private const long CollectionPatienceMs = 30_000;

    /// <summary>Writes wait this long for a key that samples miss, or that needs the peers' next statuses.</summary>
    private const long SamplePatienceMs = 2_000;

    /// <summary>Half a tick, so that each tick brings another attempt.</summary>
    private const long RetryMs = 50;

    private byte[] _evicted = [];
    private long? _fullSinceMs;
    private long? _missedSinceMs;
    private long? _fragmentedSinceMs;
    private long? _awaitsDiskSinceMs;
    private long? _missedForDiskSinceMs;
    private long _retryAtMs;

    // Joins the rare reasons to call MakeRoom, since every write tests it.
    private bool _mustAsk;

    /// <summary>The memory of the indexes, which counts towards the limit.</summary>
    public DerivedMemory Derived => _contents.Capacity.Derived;

    /// <inheritdoc cref="DiskCeiling"/>
    public DiskCeiling Disk => _contents.Capacity.Disk;

    /// <inheritdoc cref="EvictionLevel.Bytes"/>
    public long DiskLevelBytes => _level.Bytes;

    /// <summary>The error for a write if the disk made the last <see cref="MakeRoom"/> fail; otherwise null.</summary>
    public string? DiskRefusal { get; private set; }

    /// <summary>True if the last <see cref="MakeRoom"/> failed and a later one may succeed, so writes wait.</summary>
    public bool IsMakingRoom { get; private set; }

    /// <summary>True while that later call is not worth making yet.</summary>
    public bool IsEvictionPaused =>
        IsMakingRoom && (_context.ElapsedMs < _retryAtMs || AwaitsIndexes || _stream.Window.HoldsSlices);

    /// <summary>True only if <see cref="MakeRoom"/> would succeed and have nothing to do.</summary>
    public bool HasRoom => !Scope.IsOpen && !IsMakingRoom && !_mustAsk
        && (_context.Settings.MemoryLimitBytes == 0 ? Memory.LowestBytes : LimitBeside(Derived.MostBytes))
            is var limit
        && (limit == 0 || _contents.Keyspace.MemoryBytes <= limit);

    /// <summary>True if an eviction policy would have a limit to evict for.</summary>
    internal bool IsLimited => _context.Settings.MemoryLimitBytes > 0 || Disk.IsNear;

    private MemoryCeiling Memory => _contents.Capacity.Memory;

    private bool MayBeEvictedByPeer => _context.Settings.Eviction.IsVolatile() && _stream.HasPeers;

    // No wait helps if even an empty keyspace exceeds the limit.
    private bool MayFitInMemory => _context.Settings.MemoryLimitBytes > Keyspace.DigestBytes;

    private bool AwaitsIndexes =>
        _context.Settings.MemoryLimitBytes > 0 && Derived.IsAwaited && !IsWithin(LimitBeside(Derived.MostBytes));

    /// <summary>
    /// Call before a command that may grow the data. False if the memory limit or the disk's ceiling is exceeded and
    /// eviction did not free enough. Evictions replicate as ordinary deletes, and are never rolled back. A transaction
    /// that has written is not stopped halfway, and evicts nothing. Without a limit, false above the
    /// <see cref="MemoryCeiling"/>.
    /// </summary>
    public bool MakeRoom()
    {
        // Before-images take memory too, so a draft asks only at its start.
        if (Scope.DraftHasRoom is { } hadRoom)
            return hadRoom;
        if (!Scope.MayRollBack)
            return EvictToLimit();
        if (Scope.HasUncommittedWrites)
            return true;
        if (!IsLimited)
            return !Memory.IsExceeded;
        Scope.EndTransaction();
        var hasRoom = EvictToLimit();
        Scope.BeginTransaction();
        return hasRoom;
    }

    /// <summary>
    /// Counts a write that fails because <see cref="MakeRoom"/> has. Returns the error that names the bound; null for
    /// the memory limit, at which clients expect Redis's.
    /// </summary>
    public string? Refuse()
    {
        if (Disk.Own.Refusal is null)
            _context.Counters.RefusedAsFull++;
        return DiskRefusal ?? (Memory.IsExceeded ? Memory.Lowest.Error : null);
    }

    /// <summary>Takes a measurement of this replica's disk.</summary>
    public void ObserveDisk(DiskSpace space)
    {
        Disk.Observe(space);
        NoteLimits();
    }

    /// <summary>Call it when a ceiling may have changed.</summary>
    internal void NoteLimits()
    {
        _level.Update(WrittenBytes);
        NoteReasonsToAsk();
    }

    private void NoteReasonsToAsk()
    {
        _mustAsk = _missedSinceMs is not null || _fragmentedSinceMs is not null || Disk.IsNear;
        if (!Disk.IsNear)
            (DiskRefusal, _awaitsDiskSinceMs, _missedForDiskSinceMs) = (null, null, null);
    }

    private bool EvictToLimit()
    {
        (IsMakingRoom, DiskRefusal) = (false, null);
        var hasRoom = EvictCertainExcess() && (!Disk.IsNear || MakeRoomOnDisk());
        NoteReasonsToAsk();
        if (!hasRoom)
            return false;
        IsMakingRoom = AwaitsIndexes;
        return !IsMakingRoom;
    }

    private long LimitBeside(long derivedBytes) => Math.Max(1, _context.Settings.MemoryLimitBytes - derivedBytes);

    private bool EvictCertainExcess()
    {
        var limit = _context.Settings.MemoryLimitBytes == 0 ? 0 : LimitBeside(Derived.LeastBytes);
        if (limit == 0 || IsWithin(limit))
        {
            _missedSinceMs = null;
            return IsBelowCeiling();
        }
        return (_context.Settings.Eviction.Order() is { } order && Evict(limit, order))
            || _contents.Keyspace.MemoryBytes <= limit + _contents.TombstoneBudget.MostExemptBytes;
    }

    private bool IsBelowCeiling()
    {
        if (Memory.IsExceededByHoles)
            TryPause(ref _fragmentedSinceMs, CollectionPatienceMs);
        else
            _fragmentedSinceMs = null;
        return !Memory.IsExceeded;
    }

    private bool IsWithin(long limit) => _contents.Keyspace.MemoryBytes <= limit
        || _contents.Keyspace.MemoryBytes - _contents.Coolable.Bytes
            <= limit + _contents.TombstoneBudget.LeastExemptBytes;

    private bool Evict(long limit, EvictionOrder order)
    {
        var isVolatile = _context.Settings.Eviction.IsVolatile();
        for (var evicted = 0L; evicted < EvictionsPerSlice;)
        {
            var mustFree = _contents.TombstoneBudget.IsFull;
            if (!mustFree)
                _fullSinceMs = null;
            else if (MayFitInMemory && TryPause(ref _fullSinceMs, CollectionPatienceMs))
                return false;
            if (!TryEvictOne(order, mustFree, ref evicted))
                return !mustFree && HasRoomWithoutEviction(limit, isVolatile);
            _missedSinceMs = null;
            limit = LimitBeside(Derived.LeastBytes);
            if (IsWithin(limit))
                return true;
        }
        return EndSlice();
    }

    // There is no room yet, and the writers wait for the next slice.
    private bool EndSlice()
    {
        IsMakingRoom = true;
        _stream.Window.EndSlice();
        return false;
    }

    private bool TryEvictOne(EvictionOrder order, bool mustFree, ref long evicted)
    {
        var isVolatile = _context.Settings.Eviction.IsVolatile();
        var heardClock = isVolatile ? _stream.Origins.HeardClock() : ulong.MaxValue;
        var before = _contents.Keyspace.Count;
        // Of a collection that is still being imported, only the rest would arrive.
        if (!_contents.Keyspace.SampleForEviction(
            _context.NowMs, mustFree, out var key, _contents.Owned, order, isVolatile, heardClock))
            return false;
        // Counted first, so that a listener can tell an eviction from a client's deletion.
        _context.Counters.Evicted++;
        if (isVolatile)
            DeleteAsSeen(KeyOf(key));
        else
            Drop(KeyOf(key));
        // A key leaves a tombstone, and its members leave nothing.
        evicted += 1 + before - _contents.Keyspace.Count;
        return true;
    }

    private bool MakeRoomOnDisk()
    {
        DiskRefusal = Disk.Own.Refusal;
        if (DiskRefusal is not null)
            return false;
        if (!Disk.Own.AwaitsSnapshot && !EvictToLevel())
        {
            DiskRefusal = Disk.Lowest.Error;
            return false;
        }
        if (!Disk.Own.AwaitsSnapshot && !Disk.AwaitsCollection)
        {
            _awaitsDiskSinceMs = null;
            return true;
        }
        DiskRefusal = Disk.Own.AwaitsSnapshot
            ? $"OOM the disk of {_context.Identity.Name} has no room until its snapshot is complete"
            : $"OOM the disk of {Disk.Lowest.Node} has no room until the tombstones are collected; see kv replicas";
        TryPause(ref _awaitsDiskSinceMs, CollectionPatienceMs);
        return false;
    }

    private bool EvictToLevel()
    {
        var (policy, evicted) = (_context.Settings.Eviction, 0L);
        if (policy.Order() is not { } order)
            return !Disk.IsExceeded;
        _level.Update(WrittenBytes);
        for (; Disk.DataBytes > _level.Bytes; _missedForDiskSinceMs = null)
        {
            if (evicted >= EvictionsPerSlice)
                return EndSlice();
            if (TryEvictOne(order, mustFree: false, ref evicted))
                continue;
            if (_contents.Keyspace.MayHaveEvictable(_contents.Owned, policy.IsVolatile()))
                TryPause(ref _missedForDiskSinceMs, SamplePatienceMs);
            return false;
        }
        _missedForDiskSinceMs = null;
        return true;
    }

    // Tombstones alone are no reason to refuse a write, since they will be collected.
    private bool HasRoomWithoutEviction(long limit, bool isVolatile)
    {
        var keyspace = _contents.Keyspace;
        if (keyspace.MemoryBytes
            <= limit + Math.Max(keyspace.TombstoneBytes, _contents.TombstoneBudget.MostExemptBytes))
            return true;
        if (MayFitInMemory && keyspace.MayHaveEvictable(_contents.Owned, isVolatile))
            TryPause(ref _missedSinceMs, SamplePatienceMs);
        return false;
    }

    private bool TryPause(ref long? sinceMs, long patienceMs)
    {
        sinceMs ??= _context.ElapsedMs;
        _retryAtMs = _context.ElapsedMs + RetryMs;
        IsMakingRoom = _context.ElapsedMs - sinceMs < patienceMs;
        return IsMakingRoom;
    }

    /// <summary>
    /// Writes a tombstone just above what the key has here. It loses to every later write that has not arrived, because
    /// that write may have removed the deadline.
    /// </summary>
    private void DeleteAsSeen(ReadOnlySpan<byte> key)
    {
        var keyspace = _contents.Keyspace;
        var seenClock = Math.Max(keyspace.NewestVersion(key).Clock, keyspace.RuleOf(key).Version.Clock);
        Write(key, EntryView.Backdated(NextStamp(), seenClock + 1));
    }

    /// <summary>
    /// A copy of the key that an entry belongs to, for a member its collection. The entry lies in the keyspace: a
    /// delete moves the record, and queues the key after that.
    /// </summary>
    private ReadOnlySpan<byte> KeyOf(ReadOnlySpan<byte> entry)
    {
        if (_evicted.Length < entry.Length)
            _evicted = new byte[entry.Length];
        // A name that is not plain is in the buffer already, and is copied onto itself.
        var key = StorageKey.Parse(entry).Owner.In(ref _evicted);
        key.CopyTo(_evicted);
        return _evicted.AsSpan(0, key.Length);
    }
}
