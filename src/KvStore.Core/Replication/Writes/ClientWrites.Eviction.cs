using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Writes;

/// <content>Deletes keys to stay within the memory limit.</content>
public sealed partial class ClientWrites
{
    /// <summary>
    /// Keys and members that one command may evict: about two milliseconds of the owner's turn. A command that this
    /// does not make room for is refused, and the next goes on.
    /// </summary>
    private const int MaxEvictionsPerCommand = 1_000;

    /// <summary>
    /// An eviction leaves a tombstone until all replicas have it. While these take less than this part of the limit,
    /// keys are evicted that free no more than will be collected; beyond it, only ones that free memory at once.
    /// Otherwise a database of small values would be deleted to the last while collection waits for a replica that is
    /// down.
    /// </summary>
    private const int TombstonePart = 8;

    private byte[] _evicted = [];

    private bool MayBeEvictedByPeer => _context.Settings.Eviction.IsVolatile() && _stream.HasPeers;

    /// <summary>
    /// Call before a command that may grow the data. False if the memory limit is exceeded and eviction did not free
    /// enough. Evictions replicate as ordinary deletes, and are never rolled back. A transaction that has written is
    /// not stopped halfway, and evicts nothing.
    /// </summary>
    public bool MakeRoom()
    {
        // Before-images take memory too, so a draft asks only at its start.
        if (Scope.DraftHasRoom is { } hadRoom)
            return hadRoom;
        if (!Scope.MayRollBack)
            return EvictToLimit();
        if (_context.Settings.MemoryLimitBytes == 0 || Scope.HasUncommittedWrites)
            return true;
        Scope.EndTransaction();
        var hasRoom = EvictToLimit();
        Scope.BeginTransaction();
        return hasRoom;
    }

    private bool EvictToLimit()
    {
        var limit = _context.Settings.MemoryLimitBytes;
        return limit == 0
            || _contents.Keyspace.MemoryBytes <= limit
            || IsWithin(limit)
            || (_context.Settings.Eviction.Order() is { } order && Evict(limit, order))
            || _contents.Keyspace.MemoryBytes <= limit + _contents.TombstoneBudget.MostExemptBytes;
    }

    private bool IsWithin(long limit) =>
        _contents.Keyspace.MemoryBytes <= limit + _contents.TombstoneBudget.LeastExemptBytes;

    private bool Evict(long limit, EvictionOrder order)
    {
        var isVolatile = _context.Settings.Eviction.IsVolatile();
        var heardClock = isVolatile ? _stream.Origins.HeardClock() : ulong.MaxValue;
        for (var evicted = 0L; evicted < MaxEvictionsPerCommand;)
        {
            var before = _contents.Keyspace.Count;
            // A limit below the size of an empty keyspace must still leave room for some tombstones.
            var mustFree = _contents.Keyspace.TombstoneBytes - _contents.TombstoneBudget.LeastExemptBytes
                > Math.Max(limit, Keyspace.DigestBytes) / TombstonePart;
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
            if (IsWithin(limit))
                return true;
        }
        return false;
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
