using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Writes;

/// <content>Writes, and the transactions that group them.</content>
public sealed partial class ReplicaData
{
    /// <summary>A version that no node will use again, above every version that this replica has seen.</summary>
    public VersionStamp NextStamp() => _writes.NextStamp();

    /// <summary>Writes an entry.</summary>
    /// <param name="key">The storage key.</param>
    /// <param name="value">The value; it may point into the key's current entry.</param>
    /// <param name="expiresAtMs">When it expires, in Unix milliseconds; 0 for never.</param>
    public void Set(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expiresAtMs = 0) =>
        _writes.Set(key, value, expiresAtMs);

    /// <summary>Begins a collection under an unused key; null if its members must be set one by one.</summary>
    public NewCollection? Create(StorageKey key, KeyType type) => _writes.Create(key, type);

    /// <summary>Writes a tombstone even if the key is absent, so that earlier writes in flight lose to it.</summary>
    public void Erase(ReadOnlySpan<byte> key) => _writes.Erase(key);

    /// <summary>Deletes a key. False if it is absent; then it writes a tombstone only over an expired key.</summary>
    public bool Delete(ReadOnlySpan<byte> key) => _writes.Delete(key);

    /// <summary>Deletes a key or member as of a version, and keeps what is newer. False if nothing was older.</summary>
    public bool DeleteOlder(ReadOnlySpan<byte> name, VersionStamp version)
    {
        if (NewestVersion(name) < version)
            return Delete(name);
        if (StorageKey.NamesMember(name) || _contents.Live.TypeOfCollection(name) is KeyType.None or KeyType.Chunks
            || NewestVersion(name).Clock == version.Clock)
            return false;
        var before = CountMembers(name).Live;
        _writes.DeleteAsOf(name, version);
        return CountMembers(name).Live < before;
    }

    /// <summary>Deletes all keys of a database, from 0 to 15, one by one.</summary>
    public void FlushDatabase(int database) => _writes.FlushDatabase(database);

    /// <summary>One step of <see cref="FlushDatabase"/>. Returns the next cursor, or 0 after the last key.</summary>
    /// <param name="database">From 0 to 15.</param>
    /// <param name="cursor">0, or the result of the last call.</param>
    /// <param name="budget">About how many keys to delete.</param>
    /// <param name="region">Other keys stay.</param>
    public ulong DeleteKeys(int database, ulong cursor, int budget, KeyRegion region) =>
        _writes.DeleteKeys(database, cursor, budget, region);

    /// <summary>Removes everything, by raising the flush version above every version this replica has seen.</summary>
    public void FlushAll() => _writes.FlushAll();

    /// <summary>
    /// Call before a command that may grow the data. False if the memory limit is exceeded and eviction did not free
    /// enough. Evictions replicate as ordinary deletes, and are never rolled back. A transaction that has written is
    /// not stopped halfway, and evicts nothing.
    /// </summary>
    public bool MakeRoom()
    {
        if (IsDrafting)
            return _draft.HasRoom;
        if (!MayRollBack)
            return _writes.MakeRoom();
        if (_context.Settings.MemoryLimitBytes == 0 || HasUncommittedWrites)
            return true;
        EndTransaction();
        var hasRoom = _writes.MakeRoom();
        BeginTransaction();
        return hasRoom;
    }

    /// <summary>
    /// Makes the writes up to <see cref="EndTransaction"/> one log item. A restarted replica or a peer has all of them
    /// or none. That call or <see cref="RollBack"/> must follow before the replica gets any other input.
    /// </summary>
    public void BeginTransaction()
    {
        MayRollBack = true;
        if (IsDrafting)
        {
            _draft.Save();
            return;
        }
        _stream.BeginTransaction(mayRollBack: true);
        _undo.Begin();
    }

    /// <summary>
    /// Begins a transaction of one command, which checks its limits first and so keeps no before-images. Returns false,
    /// and does nothing, inside another transaction.
    /// </summary>
    public bool TryBeginCommand()
    {
        if (_stream.IsInTransaction || IsDrafting)
            return false;
        _stream.BeginTransaction(mayRollBack: false);
        return true;
    }

    /// <summary>Makes the open transaction one that cannot be rolled back, so that other inputs may follow.</summary>
    public void KeepWrites()
    {
        if (!MayRollBack)
            return;
        MayRollBack = false;
        if (IsDrafting)
        {
            _draft.Release();
            return;
        }
        _undo.Commit();
        _stream.ReleaseSavepoint();
    }

    /// <summary>Ends the transaction.</summary>
    public void EndTransaction()
    {
        KeepWrites();
        if (!IsDrafting)
            _stream.EndTransaction();
    }

    /// <summary>Ends the transaction and undoes its writes. None of them is logged or published.</summary>
    public void RollBack()
    {
        MayRollBack = false;
        if (IsDrafting)
        {
            _draft.RollBack();
            return;
        }
        _stream.RollBack();
        _undo.RollBack(NowMs);
    }
}
