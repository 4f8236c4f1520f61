using KvStore.Core.Binary;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Runs;

namespace KvStore.Core.Replication.Sharding;

// A record is a value with its effective deadline, or a deletion. A change to a key's own entry, expiry or type sends
// the whole key again, and so do changes to most of its members. A value that had lost a conflict of types is not
// moved. A sender with a slow clock may still show a collection that had expired for the writer of its successor. It
// then waits for that deadline before it reads the key.
//
// A large collection whose members share one deadline, or have none, is sent in runs (MemberRun), and its deadline
// follows after the barrier of the fence (DeferredDeadlines). Members that expire on the donor meanwhile are sent as
// changes. If the members' deadlines come to differ, the key is sent again with the deadline of each.

/// <summary>
/// Turns keys and their changes into <see cref="MovedRecord"/>s. Each record says what clients see at that moment, and
/// any later change makes another. So the records, in order, end in the current state.
/// </summary>
internal sealed class KeyEncoder(Contents contents, ChangedKeys changes, DeferredDeadlines deferred, int chunkBytes)
{
    /// <summary>A collection up to this size is read in one step, which keeps the order of a hash's fields.</summary>
    private const int MembersPerPage = MemberList.MaxInArrivalOrder;

    /// <summary>A page has fewer members where it would be larger than this, but at least one.</summary>
    private const int PageBytes = 1024 * 1024;

    private readonly ByteWriter _chunk = new();
    private byte[] _name = [];

    /// <summary>The chunks that are complete. One step adds at most a page of members.</summary>
    public Queue<byte[]> Chunks { get; } = new();

    /// <summary>The strings and members that have been read.</summary>
    public long Entries { get; private set; }

    /// <summary>The Unix time before which it can read nothing.</summary>
    public long AwaitedMs { get; private set; }

    /// <summary>Reads a page or member, and clears a transfer that has ended. False if it could read nothing.</summary>
    public bool Step(ref KeyTransfer? transfer)
    {
        if (transfer is null || contents.Live.ExpireFieldSlice(transfer.Key))
            return false;
        // This clock is behind the writer's. The records would show the old collection, and no change would follow.
        if (contents.Live.SuccessorDueAtMs(transfer.Key) is > 0 and var dueMs)
        {
            AwaitedMs = dueMs;
            return false;
        }
        if (changes.HasWhole(transfer.Key))
            transfer = null;
        else if (transfer.NextPage is { } next)
            ReadPage(transfer, next.Type, next.Cursor, next.From);
        else if (transfer.IsWhole)
            ReadKey(transfer);
        else
            ReadMember(transfer.Key, transfer.TakeMember());
        if (transfer is { NextPage: null, Members: 0 })
            transfer = null;
        return true;
    }

    /// <summary>Completes the current chunk, if it has a record.</summary>
    public void Seal()
    {
        if (_chunk.Length > 0)
            Chunks.Enqueue(_chunk.Bytes.ToArray());
        _chunk.CutTo(0);
    }

    private void ReadMember(byte[] key, byte[] name)
    {
        var parsed = StorageKey.Parse(name);
        var isDeferred = deferred.Contains(key);
        if (parsed.IsFieldDeadline)
            ReadMember(key, parsed.As(KeyType.Hash).ToArray());
        else if (parsed.IsExpiry)
            ReadDeadline(key);
        else if (contents.Live.TypeOfCollection(key) != parsed.Collection || (isDeferred && deferred.Find(key) is null))
            changes.Add(key);
        else if (contents.Live.TryGet(name, out var entry))
            AddValue(name, entry.Value, isDeferred ? 0 : entry.ExpiresAtMs);
        else
            AddDeletion(name);
    }

    private void ReadDeadline(byte[] key)
    {
        if (deferred.Find(key) is not { } deadlineMs)
        {
            changes.Add(key);
        }
        else if (deferred.AreDue)
        {
            deferred.Remove(key);
            MakeRoom(key.Length);
            if (deadlineMs != 0)
                MovedRecord.WriteDeadline(_chunk, key, deadlineMs);
        }
    }

    private void ReadKey(KeyTransfer transfer)
    {
        var key = transfer.Key;
        deferred.Remove(key);
        if (contents.Live.TryGet(key, out var entry, out var type))
        {
            AddValue(key, entry.Value, entry.ExpiresAtMs);
            return;
        }
        if (contents.Live.TryGetBase(key, out entry))
            AddValue(key, entry.Value, entry.ExpiresAtMs);
        else
            AddDeletion(key);
        if (type == KeyType.None)
            return;
        deferred.Offer(key, type);
        ReadPage(transfer, type, cursor: 0, from: []);
    }

    private void ReadPage(KeyTransfer transfer, KeyType type, ulong cursor, byte[] from)
    {
        var (key, size) = (transfer.Key, MembersPerPage);
        var members = contents.Live.Members(key, out var found);
        if (found != type)
        {
            changes.Add(key);
            return;
        }
        var page = PageOf(members, transfer, cursor, from, size);
        while (size > 1 && IsTooLarge(page, key))
            page = PageOf(members, transfer, cursor, from, size /= 2);
        var owner = StorageKey.Parse(key);
        var isDeferred = deferred.Contains(key);
        if (isDeferred && MemberRun.Supports(type) && !contents.Live.HasFieldDeadlines(key))
        {
            AddRuns(owner.As(type).In(ref _name), type, page);
            return;
        }
        foreach (var member in page)
        {
            var name = new StorageKey(owner.Database, owner.Key, type, member.Name).In(ref _name);
            // A member that was written after the collection's deadline does not share it.
            var deadlineMs = isDeferred ? 0
                : contents.Keyspace.TryRead(name, out var entry, out _) ? entry.ExpiresAtMs
                : members.ExpiresAtMs;
            AddValue(name, member.Value, deadlineMs);
        }
    }

    // Also notes where the next page begins.
    private static MemberList.Enumerator PageOf(
        MemberList members, KeyTransfer transfer, ulong cursor, byte[] from, int size)
    {
        if (members.Type is not (KeyType.List or KeyType.Stream or KeyType.Chunks or KeyType.Module))
        {
            var page = members.Page(cursor, size, out var next);
            transfer.NextPage = next == 0 ? null : (members.Type, next, []);
            return page;
        }
        // Later members are changes. Following them would never end while a queue grows.
        transfer.LastName ??= members.NameAt(members.Count - 1).ToArray();
        var first = members.LowerBound(from);
        var end = Math.Min(first + size, members.Count);
        transfer.NextPage = end == members.Count || members.NameAt(end).SequenceCompareTo(transfer.LastName) > 0
            ? null
            : (members.Type, 0, members.NameAt(end).ToArray());
        return members.Forward(first, end - first);
    }

    // It stops early, because each cold value that it measures is read into memory.
    private static bool IsTooLarge(MemberList.Enumerator page, byte[] key)
    {
        var bytes = 0L;
        foreach (var member in page)
        {
            bytes += key.Length + member.Name.Length + member.Value.Length;
            if (bytes > PageBytes)
                return true;
        }
        return false;
    }

    private void AddRuns(ReadOnlySpan<byte> prefix, KeyType type, MemberList.Enumerator page)
    {
        using var batch = new MemberBatch(type, EntryKind.Value, chunkBytes);
        batch.AddRange(page);
        for (var i = 0; i < batch.Runs; i++)
        {
            MakeRoom(prefix.Length + batch.RunAt(i).Length);
            MovedRecord.WriteRun(_chunk, prefix, batch.RunAt(i));
        }
        Entries += batch.Count;
    }

    private void AddValue(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, long expiresAtMs)
    {
        name = contents.Live.JoinedName(name);
        MakeRoom(name.Length + value.Length);
        MovedRecord.WriteValue(_chunk, name, value, expiresAtMs);
        Entries++;
    }

    private void AddDeletion(ReadOnlySpan<byte> name)
    {
        MakeRoom(name.Length);
        MovedRecord.WriteDeletion(_chunk, name);
    }

    // A large record gets a chunk of its own, so that every chunk fits a frame.
    private void MakeRoom(int bytes)
    {
        if (_chunk.Length + bytes + MovedRecord.OverheadBytes > chunkBytes)
            Seal();
    }
}
