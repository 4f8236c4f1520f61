using System.Runtime.CompilerServices;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Sets;

namespace KvStore.Core.Replication.Writes;

/// <summary>
/// One write to an existing collection that has no deadline and no members of another type. No rule of expiry applies
/// to it, so one lookup serves the read and the write. It is valid until that write, or any other.
/// </summary>
public sealed class PlainCollection
{
    private readonly Contents _contents;
    private readonly ClientWrites _writes;
    private readonly MemberCursor _cursor;

    internal PlainCollection(Contents contents, ClientWrites writes) =>
        (_contents, _writes, _cursor) = (contents, writes, new(contents.Keyspace));

    /// <summary>How many members it had before the write; at least 1.</summary>
    public int Count => _cursor.Count;

    /// <summary>Sets a member. True if it is new.</summary>
    public bool Set(ReadOnlySpan<byte> member, ReadOnlySpan<byte> value)
    {
        var exists = _cursor.Seek(member);
        Write(EntryKind.Value, value);
        return !exists;
    }

    /// <summary>Deletes a member. False if there is none.</summary>
    public bool Delete(ReadOnlySpan<byte> member)
    {
        var exists = _cursor.Seek(member);
        if (exists)
            Write(EntryKind.Deleted, []);
        return exists;
    }

    /// <summary>Adds an element to a list. False, without a write, unless its position is beyond that end.</summary>
    public bool TryPush(ReadOnlySpan<byte> position, ReadOnlySpan<byte> element, bool atTail)
    {
        if (_cursor.Seek(position) || !_cursor.IsBeyond(atTail))
            return false;
        Write(EntryKind.Value, element);
        return true;
    }

    /// <summary>The element at one end of a list.</summary>
    public ReadOnlySpan<byte> Peek(bool atTail) => _cursor.SeekRank(atTail ? Count - 1 : 0);

    /// <summary>Deletes the element that <see cref="Peek"/> has returned.</summary>
    public void DeletePeeked() => Write(EntryKind.Deleted, []);

    internal bool TryOpen(int database, ReadOnlySpan<byte> key, KeyType type) => _cursor.TryOpen(database, key, type);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Write(EntryKind kind, ReadOnlySpan<byte> value)
    {
        if (kind == EntryKind.Value)
            _writes.ReserveEvictionClock(expiresAtMs: 0);
        var entry = new EntryView(_writes.NextStamp(), kind, 0, value);
        ClientWrites.ThrowUnlessApplied(_cursor.Apply(entry, out var replaced, out var stored), entry.Version);
        _writes.Publish(_cursor.Name, stored, _contents.OrAbsent(_cursor.Name, replaced));
    }
}
