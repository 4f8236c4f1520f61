using System.Runtime.CompilerServices;
using KvStore.Core.Memory;
using KvStore.Core.Slots;

namespace KvStore.Core.Storage;

/// <summary>
/// The entries of one range of slots, in two hash tables: one of keys, and one of members and expiry entries. So a
/// large collection does not slow down a walk over the keys.
/// </summary>
/// <remarks>
/// By aspect: this file finds and changes one record; Members keeps the sets of collections up to date;
/// Expiry applies deadlines; Walks goes over all of them; Eviction picks one at random.
/// </remarks>
internal sealed unsafe partial class Partition : IRecordHasher
{
    private readonly Arena _arena;
    private readonly IncarnationIds _incarnations;
    private readonly ulong _seed;
    private readonly int _first;
    private readonly DatabaseCounts[] _databases = new DatabaseCounts[StorageKey.Databases];

    // No record of a stripe has a later clock, so a flush need look for survivors only in recently written stripes.
    private readonly ulong[] _newestClocks = new ulong[BucketTable.Stripes];
    private BucketTable _keys;
    private BucketTable _members;

    /// <summary>Creates an empty partition.</summary>
    /// <param name="arena">Where records lie.</param>
    /// <param name="incarnations">What the indices in versions stand for.</param>
    /// <param name="seed">Of the hash that finds records.</param>
    /// <param name="first">The first slot of the range.</param>
    public Partition(Arena arena, IncarnationIds incarnations, ulong seed, int first)
    {
        (_arena, _incarnations, _seed, _first) = (arena, incarnations, seed, first);
        (_keys, _members) = (new BucketTable(arena), new BucketTable(arena));
        Reclaimer = new Reclaimer(this, arena);
    }

    public Reclaimer Reclaimer { get; }

    /// <summary>The table of members, or of keys.</summary>
    public ref readonly BucketTable Buckets(bool ofMembers) => ref ofMembers ? ref _members : ref _keys;

    /// <summary>As <see cref="Keyspace.Observer"/>.</summary>
    public IKeyspaceObserver? Observer { get; set; }

    /// <summary>Of the slots in this range.</summary>
    public SlotDigests Digests { get; } = new(Keyspace.SlotsPerPartition);

    /// <summary>Entries of any kind.</summary>
    public int Count { get; private set; }

    /// <summary>Deleted and expired ones among them.</summary>
    public int Tombstones { get; private set; }

    /// <summary>Bytes in those.</summary>
    public long TombstoneBytes { get; private set; }

    /// <summary>Values with an expiry that has not been found to have passed.</summary>
    public int Expiring { get; private set; }

    /// <summary>What clients see of each database.</summary>
    public ReadOnlySpan<DatabaseCounts> Databases => _databases;

    /// <summary>Keys that clients see, in all databases.</summary>
    public int Keys { get; private set; }

    /// <summary>How many of the entries are members of collections.</summary>
    public int Members { get; private set; }

    /// <summary>Finds the entry of a key.</summary>
    public Record* Find(ReadOnlySpan<byte> key, ulong hash)
    {
        var record = FindAny(key, hash);
        return record == null || record->IsBare ? null : record;
    }

    /// <summary>
    /// As <see cref="Find(ReadOnlySpan{byte}, ulong)"/>, or the record on which the members of a key without an entry
    /// hang.
    /// </summary>
    public Record* FindAny(ReadOnlySpan<byte> key, ulong hash) =>
        StorageKey.IsMarked(key) ? FindMarked(key, hash) : FindIn(in _keys, key, hash);

    /// <summary>An entry whose key has this hash; two of one partition have it once in 2^64 pairs.</summary>
    public Record* Find(ulong hash)
    {
        foreach (var bucket in (ReadOnlySpan<ulong>)[_keys[hash], _members[hash]])
        {
            for (var link = bucket; link != 0; link = BucketTable.Next(link))
            {
                if (BucketTable.MayLeadTo(link, hash) && IsEntry(RecordAt(link)) && HashOf(RecordAt(link)) == hash)
                    return RecordAt(link);
            }
        }
        return null;
    }

    /// <summary>Adds a record for a key that has none. When it was last accessed is for the caller to say.</summary>
    public Record* Insert(ReadOnlySpan<byte> key, ulong hash, int slot, in EntryView entry)
    {
        var name = StorageKey.Parse(key);
        var record = !name.IsMember ? Allocate(key, entry, RecordForm.Plain)
            : name.IsExpiry ? Allocate(key, entry, RecordForm.Member | RecordForm.Expiry)
            : InsertMember(name, entry);
        if (name.IsExpiry)
            AttachExpiry(record);
        TableOf(record).Add((nint)record, hash, this);
        Count++;
        Tally(record, +1);
        AddTerm(record, slot, hash, TermOf(record, key));
        return record;
    }

    /// <summary>Gives an entry to a record that had none, on which members hang.</summary>
    public Record* Fill(Record* record, ulong hash, int slot, in EntryView entry)
    {
        record = Rewrite(record, hash, entry);
        Count++;
        AddTerm(record, slot, hash, TermOf(record, Record.Key(record)));
        return record;
    }

    /// <summary>
    /// Gives the key of <paramref name="record"/> another entry, in place where it fits. The value may be the old
    /// record's.
    /// </summary>
    public Record* Replace(Record* record, ulong hash, int slot, in EntryView entry)
    {
        if (record->Form == RecordForm.Member && entry.Kind == EntryKind.Value && SetOf(record)->IsRetired)
        {
            var name = NameOf(record).ToArray();
            Remove(record);
            return Insert(name, hash, slot, entry);
        }
        var key = ContentHash.OfKey(NameOf(record));
        var before = Record.Term(record, key, _incarnations);
        record = Rewrite(record, hash, entry);
        AddTerm(record, slot, hash, Record.Term(record, key, _incarnations) - before);
        return record;
    }

    /// <summary>Takes out an entry. No link into the table of keys may be in use.</summary>
    public void Remove(Record* record) => Remove(ref LinkTo(record));

    /// <summary>Forgets every record; the arena gives their memory back.</summary>
    public int Clear()
    {
        var dropped = Count;
        _keys.Clear();
        _members.Clear();
        _sets.Clear();
        Reclaimer.Clear();
        Count = 0;
        ClearCounts();
        Digests.Clear();
        return dropped;
    }

    ulong IRecordHasher.HashOf(nint record) => HashOf((Record*)record);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Record* FindIn(ref readonly BucketTable table, ReadOnlySpan<byte> key, ulong hash)
    {
        for (var link = table[hash]; link != 0; link = BucketTable.Next(link))
        {
            if (BucketTable.MayLeadTo(link, hash) && Record.Key(RecordAt(link)).SequenceEqual(key))
                return RecordAt(link);
        }
        return null;
    }

    /// <summary>As <see cref="Replace"/>, where the digest does not change.</summary>
    private Record* Rewrite(Record* record, ulong hash, in EntryView entry)
    {
        if (record->IsExpiry && !Record.Value(record).SequenceEqual(entry.Value))
            Record.Head(OwnerOf(record))->LapsedAreFinal = false;
        Tally(record, -1);
        record = record->Form == RecordForm.Member
            ? RewriteMember(record, hash, entry)
            : Overwrite(record, hash, entry);
        if (record->IsExpiry)
            AttachExpiry(record);
        Tally(record, +1);
        return record;
    }

    /// <summary>Writes an entry into a record, or into a new one in its place if it does not fit.</summary>
    private Record* Overwrite(Record* record, ulong hash, in EntryView entry)
    {
        var startIndex = _incarnations.IndexOf(entry.Version.Incarnation);
        var written = record;
        if (!Record.Fits(record, entry))
        {
            var key = Record.Key(record);
            written = (Record*)_arena.Allocate(
                Record.SizeOf(key.Length, entry.Value.Length, entry.ExpiresAtMs != 0, record->Form));
            Record.SetKey(written, key, record->Form);
        }
        if (record->Form == RecordForm.Plain)
            Record.SetEntry(written, entry, startIndex);
        else
            Record.SetEntryAndTail(written, entry, startIndex, tailFrom: record);
        if (written != record)
            Move(ref TableOf(record).LinkTo((nint)record, hash), written);
        return written;
    }

    /// <summary>Puts a copy in the place of the record that a link leads to, and frees that.</summary>
    private void Move(ref ulong link, Record* copy)
    {
        var record = RecordAt(link);
        copy->LastAccess = record->LastAccess;
        for (var set = MembersOf(copy).First; set != null; set = set->Next)
            set->Key = copy;
        BucketTable.Replace(ref link, (nint)copy);
        _arena.Free((byte*)record, record->Size);
    }

    /// <summary>
    /// Takes out the entry of the record that <paramref name="link"/> leads to. Where members hang on its key, a bare
    /// record takes its place, and the link leads to that.
    /// </summary>
    private void Remove(ref ulong link)
    {
        var record = RecordAt(link);
        var key = NameOf(record);
        AddTerm(record, Slot.Of(key), Hash(key), -TermOf(record, key));
        Tally(record, -1);
        Count--;
        if (record->IsMember && !_isSifting)
            Detach(record);
        if (MembersOf(record).IsEmpty)
        {
            Unlink(ref link);
            return;
        }
        Move(ref link, AllocateBare(key, *Record.Head(record)));
        Tally(RecordAt(link), +1);
    }

    private void Unlink(ref ulong link)
    {
        var record = RecordAt(link);
        TableOf(record).Remove(ref link);
        _arena.Free((byte*)record, record->Size);
    }

    private Record* Allocate(ReadOnlySpan<byte> key, in EntryView entry, RecordForm form)
    {
        var size = Record.SizeOf(key.Length, entry.Value.Length, entry.ExpiresAtMs != 0, form);
        var record = (Record*)_arena.Allocate(size);
        Record.SetKey(record, key, form);
        Record.SetEntry(record, entry, _incarnations.IndexOf(entry.Version.Incarnation));
        return record;
    }

    private void AddTerm(Record* record, int slot, ulong hash, UInt128 term)
    {
        ref var newest = ref _newestClocks[hash % BucketTable.Stripes];
        newest = Math.Max(newest, record->Clock);
        Digests.Add(slot, (hash << 1) | (record->IsMember ? 0 : Keyspace.AfterMembers), term);
        if (record->Form == RecordForm.Member)
            SetOf(record)->Digest += term;
    }

    private UInt128 TermOf(Record* record, ReadOnlySpan<byte> name) =>
        Record.Term(record, ContentHash.OfKey(name), _incarnations);

    private static Record* RecordAt(ulong link) => (Record*)BucketTable.AddressOf(link);

    private ulong Hash(ReadOnlySpan<byte> key) => StorageKey.Hash(key, _seed);

    private ulong HashOf(Record* record) => Hash(NameOf(record));

    private ref BucketTable TableOf(Record* record) => ref record->IsMember ? ref _members : ref _keys;

    private ref ulong LinkTo(Record* record) => ref TableOf(record).LinkTo((nint)record, HashOf(record));

    private void ClearCounts()
    {
        (Tombstones, TombstoneBytes, Expiring, Keys, Members, Rules, Missing) = (0, 0, 0, 0, 0, 0, 0);
        Array.Clear(_databases);
        Array.Clear(_pinned);
    }

    private void Tally(Record* record, int by)
    {
        if (!record->IsBare)
        {
            if (record->Kind != EntryKind.Value)
            {
                Tombstones += by;
                TombstoneBytes += by * Arena.Capacity(record->Size);
                Missing += record->Kind == EntryKind.Missing ? by : 0;
            }
            else if (record->HasExpiry)
            {
                Expiring += by;
            }
        }
        if (record->IsMember)
        {
            Members += by;
            Rules += record->IsExpiry ? by : 0;
        }
        else
        {
            TallyKey(record, by);
        }
    }

    /// <summary>Whether clients see a key: one with a value, or with members that have one.</summary>
    private bool IsCounted(Record* record, int by, out bool isExpiring)
    {
        isExpiring = record->HasExpiry;
        return record->IsCollection ? TallyHead(record, by, ref isExpiring) : record->Kind == EntryKind.Value;
    }

    private void TallyKey(Record* record, int by)
    {
        if (!IsCounted(record, by, out var isExpiring))
            return;
        ref var database = ref _databases[StorageKey.DatabaseOf(Record.Key(record))];
        Keys += by;
        database.Keys += by;
        if (isExpiring)
            database.Expiring += by;
        if (!_pins.IsEmpty)
            TallyPinned(record, by, isExpiring);
    }
}
