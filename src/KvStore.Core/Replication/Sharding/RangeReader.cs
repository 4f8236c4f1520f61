using KvStore.Core.Binary;
using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Sharding;

/// <summary>
/// Turns the keys of moving ranges, and their later changes, into <see cref="MovedRecord"/>s. Each record says what
/// clients see at that moment, and any later change makes another. So the records, in order, end in the current state.
/// </summary>
internal sealed class RangeReader(Contents contents, KeyRegion region, int chunkBytes)
{
    /// <summary>A collection up to this size is read in one step, which keeps the order of a hash's fields.</summary>
    private const int SmallCollection = 512;

    private const int MembersPerPage = 64;

    /// <summary>A page has fewer members where it would be larger than this, but at least one.</summary>
    private const int PageBytes = 1024 * 1024;

    private readonly RangeWalk _walk = new(contents.Keyspace, region, liveAtMs: 0);
    private readonly ByteWriter _chunk = new();
    private byte[] _name = [];
    private bool _isReadingChange;

    // The large collection that is being read, and where its next page begins: a cursor, or the last name.
    private (byte[] Key, KeyType Type, ulong Cursor, byte[] After)? _collection;

    public ChangedNames Changes { get; } = new(region, contents.Keyspace.Pins);

    /// <summary>The chunks that are complete. One step adds at most a page of members.</summary>
    public Queue<byte[]> Chunks { get; } = new();

    /// <summary>The keys that the walk has read.</summary>
    public long Keys { get; private set; }

    /// <summary>The strings and members that the walk has read.</summary>
    public long Entries { get; private set; }

    /// <summary>True once every key has been read at least once.</summary>
    public bool HasWalked => _walk.IsOver && (_collection is null || _isReadingChange);

    /// <summary>Whether <see cref="Step"/> has anything to read.</summary>
    /// <param name="isThrottled">True if only changes may be read.</param>
    public bool HasWork(bool isThrottled) =>
        _collection is not null
            ? _isReadingChange || !isThrottled
            : Changes.Count > 0 || !(isThrottled || _walk.IsOver);

    /// <summary>Reads the next page, change or key; false if it has only searched, or expired fields.</summary>
    /// <param name="prefersChanges">True to read a change although the walk is not over.</param>
    public bool Step(bool prefersChanges)
    {
        if (_collection is { } collection)
        {
            if (contents.Live.ExpireFieldSlice(collection.Key))
                return false;
            ReadPage(collection.Key, collection.Type, collection.Cursor, collection.After);
            return true;
        }
        _isReadingChange = Changes.Count > 0 && (prefersChanges || _walk.IsOver);
        if ((_isReadingChange ? Changes.Take() : _walk.Next()) is not { } name)
            return false;
        Keys += _isReadingChange ? 0 : 1;
        if (contents.Live.ExpireFieldSlice(name))
        {
            // It is read later, as a change.
            Changes.Add(name);
            return false;
        }
        ReadName(name);
        return true;
    }

    /// <summary>Completes the current chunk, if it has a record.</summary>
    public void Seal()
    {
        if (_chunk.Length > 0)
            Chunks.Enqueue(_chunk.Bytes.ToArray());
        _chunk.CutTo(0);
    }

    private void ReadName(byte[] name)
    {
        var parsed = StorageKey.Parse(name);
        if (parsed.IsFieldDeadline)
        {
            ReadName(parsed.As(KeyType.Hash).ToArray());
            return;
        }
        var key = parsed.IsMember ? parsed.Owner.ToArray() : name;
        // A change of the key's own entry, its expiry or its type may change every member.
        if (!parsed.IsMember || parsed.IsExpiry || contents.Live.TypeOfCollection(key) != parsed.Collection)
            ReadKey(key);
        else if (contents.Live.TryGet(name, out var entry))
            AddValue(name, entry.Value, entry.ExpiresAtMs);
        else
            AddDeletion(name);
    }

    private void ReadKey(byte[] key)
    {
        if (contents.Live.TryGet(key, out var entry, out var type))
        {
            AddValue(key, entry.Value, entry.ExpiresAtMs);
            return;
        }
        if (contents.Live.TryGetBase(key, out entry))
            AddValue(key, entry.Value, entry.ExpiresAtMs);
        else
            AddDeletion(key);
        if (type != KeyType.None)
            ReadPage(key, type, cursor: 0, after: []);
    }

    private void ReadPage(byte[] key, KeyType type, ulong cursor, byte[] after)
    {
        var isFirst = _collection is null;
        _collection = null;
        var members = contents.Live.Members(key, out var found);
        if (found != type)
            return;
        var size = isFirst && members.Count <= SmallCollection ? SmallCollection : MembersPerPage;
        var page = PageOf(members, key, cursor, after, size);
        while (size > 1 && SizeOf(page, key) > PageBytes)
            page = PageOf(members, key, cursor, after, size /= 2);
        var owner = StorageKey.Parse(key);
        foreach (var member in page)
        {
            var name = new StorageKey(owner.Database, owner.Key, type, member.Name).In(ref _name);
            // A member that was written after the collection's deadline does not share it.
            var isRead = contents.Keyspace.TryRead(name, out var entry, out _);
            AddValue(name, member.Value, isRead ? entry.ExpiresAtMs : members.ExpiresAtMs);
        }
    }

    // Also notes where the next page begins.
    private MemberList.Enumerator PageOf(MemberList members, byte[] key, ulong cursor, byte[] after, int size)
    {
        if (members.Type is not (KeyType.List or KeyType.Stream or KeyType.Chunks))
        {
            var page = members.Page(cursor, size, out var next);
            _collection = next == 0 ? null : (key, members.Type, next, []);
            return page;
        }
        var first = members.LowerBound(after);
        var end = Math.Min(first + size, members.Count);
        _collection = end == members.Count ? null : (key, members.Type, 0, members[end].Name.ToArray());
        return members.Forward(first, end - first);
    }

    private static long SizeOf(MemberList.Enumerator page, byte[] key)
    {
        var bytes = 0L;
        foreach (var member in page)
            bytes += key.Length + member.Name.Length + member.Value.Length;
        return bytes;
    }

    private void AddValue(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, long expiresAtMs)
    {
        name = contents.Live.JoinedName(name);
        MakeRoom(name.Length + value.Length);
        MovedRecord.WriteValue(_chunk, name, value, expiresAtMs);
        Entries += _isReadingChange ? 0 : 1;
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
