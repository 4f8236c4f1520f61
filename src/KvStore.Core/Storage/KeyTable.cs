using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KvStore.Core.Memory;
using KvStore.Core.Slots;
using KvStore.Core.Storage.Pages;

namespace KvStore.Core.Storage;

/// <summary>The records of a partition's keys, in a hash table. A record moves when its size changes.</summary>
internal sealed unsafe class KeyTable(Arena arena, MemberCodec codec, ulong seed) : IRecordHasher
{
    private BucketTable _buckets = new(arena);

    public ref BucketTable Buckets => ref _buckets;

    public DatabaseCells Databases { get; } = new();

    /// <summary>Grows whenever a packed record changes, or another may have taken its address.</summary>
    public long Changes { get; private set; }

    public static Record* RecordAt(ulong link) => (Record*)BucketTable.AddressOf(link);

    public ulong HashOf(ReadOnlySpan<byte> key) => StorageKey.Hash(key, seed);

    ulong IRecordHasher.HashOf(nint record) => HashOf(Record.Key((Record*)record));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Record* Find(ReadOnlySpan<byte> key, ulong hash)
    {
        for (var link = _buckets[hash]; link != 0; link = BucketTable.Next(link))
        {
            if (BucketTable.MayLeadTo(link, hash) && Record.Key(RecordAt(link)).SequenceEqual(key))
                return RecordAt(link);
        }
        return null;
    }

    /// <summary>A key with this hash; two of one partition have it once in 2^64 pairs.</summary>
    public Record* Find(ulong hash)
    {
        for (var link = _buckets[hash]; link != 0; link = BucketTable.Next(link))
        {
            if (BucketTable.MayLeadTo(link, hash) && HashOf(Record.Key(RecordAt(link))) == hash)
                return RecordAt(link);
        }
        return null;
    }

    /// <summary>False for a record whose key is corrupt, and leads to another bucket or record.</summary>
    public bool IsFound(Record* record) => Find(Record.Key(record), HashOf(Record.Key(record))) == record;

    /// <summary>Allocates a record that is in no bucket. Its head is empty.</summary>
    public Record* Allocate(ReadOnlySpan<byte> key, in EntryView entry, RecordForm form)
    {
        var size = Record.SizeOf(key.Length, entry.Stored.Raw.Length, entry.ExpiresAtMs != 0, form);
        var record = (Record*)arena.Allocate(size);
        Record.SetKey(record, key);
        Record.SetEntry(record, entry, codec.Incarnations.IndexOf(entry.Version.Incarnation), form);
        if (record->HasHead)
            *Record.Head(record) = default;
        return record;
    }

    public void Free(Record* record) => arena.Free((byte*)record, record->Size);

    public Record* Add(ReadOnlySpan<byte> key, ulong hash, in EntryView entry, RecordForm form)
    {
        var record = Allocate(key, entry, form);
        _buckets.Add((nint)record, hash, this);
        Databases.Add(key, hash);
        Changes++;
        return record;
    }

    /// <summary>Forgets all records, without freeing them.</summary>
    public void Clear()
    {
        _buckets.Clear();
        Databases.Clear();
    }

    /// <summary>
    /// Gives a record another entry and form, in place if it fits. It keeps its head if it still has one.
    /// </summary>
    /// <param name="record">The record.</param>
    /// <param name="hash">Of its key.</param>
    /// <param name="entry">Its value may be the record's own. For a packed form it is the members.</param>
    /// <param name="form">The new form.</param>
    public Record* Rewrite(Record* record, ulong hash, in EntryView entry, RecordForm form)
    {
        var head = record->HasHead ? *Record.Head(record) : default;
        var key = Record.Key(record);
        var written = record;
        var size = Record.SizeOf(key.Length, entry.Stored.Raw.Length, entry.ExpiresAtMs != 0, form);
        if (Arena.Capacity(size) == Arena.Capacity(record->Size))
            Record.SetEntry(record, entry, codec.Incarnations.IndexOf(entry.Version.Incarnation), form);
        else
            written = Allocate(key, entry, form);
        if (written->HasHead)
            *Record.Head(written) = head;
        return written == record ? record : Move(record, hash, written);
    }

    /// <summary>As <see cref="Rewrite"/>, with the entry and the members that it has.</summary>
    public Record* Reshape(Record* record, ulong hash, RecordForm form)
    {
        var own = Record.View(record, codec);
        if (record->IsPacked && (form & RecordForm.Packed) != RecordForm.Plain)
            own = new(own.Version, own.Kind, own.ExpiresAtMs, Record.Body(record));
        return Rewrite(record, hash, own, form);
    }

    /// <summary>Replaces a member of a packed record with another. Either may be empty.</summary>
    public Record* Splice(Record* record, ulong hash, byte* at, int oldLength, ReadOnlySpan<byte> member)
    {
        Changes++;
        var size = record->Size;
        var newSize = size - oldLength + member.Length;
        var written = Arena.Capacity(newSize) == Arena.Capacity(size) ? record : (Record*)arena.Allocate(newSize);
        Record.Splice(record, at, oldLength, member, written);
        return written == record ? record : Move(record, hash, written);
    }

    /// <summary>Moves a record and its expiry entry, if a compaction needs that.</summary>
    public void Relocate(Record* record)
    {
        if (record->HasHead && Record.Head(record) is var head && head->Expiry != null)
            head->Expiry = (Record*)arena.Relocate((byte*)head->Expiry, head->Expiry->Size);
        if (!Arena.MustMove(record, record->Size) || !IsFound(record))
            return;
        var copy = (Record*)arena.Allocate(record->Size);
        NativeMemory.Copy(record, copy, (nuint)record->Size);
        Move(record, HashOf(Record.Key(record)), copy);
    }

    public void Remove(Record* record, ulong hash) => Remove(ref _buckets.LinkTo((nint)record, hash));

    /// <summary>Frees the record that a link leads to. The link then leads to the next one.</summary>
    public void Remove(ref ulong link)
    {
        var record = RecordAt(link);
        _buckets.Remove(ref link);
        Free(record);
    }

    // Puts a copy in the place of a record, and frees that.
    private Record* Move(Record* record, ulong hash, Record* copy)
    {
        (copy->Next, copy->LastAccess) = (record->Next, record->LastAccess);
        BucketTable.Redirect(ref _buckets.LinkTo((nint)record, hash), (nint)copy);
        Free(record);
        Changes++;
        for (var set = copy->HasHead ? Record.Head(copy)->Sets : null; set != null; set = set->Next)
            set->Key = copy;
        return copy;
    }
}
