using KvStore.Core.Memory;
using KvStore.Core.Slots;

namespace KvStore.Core.Storage;

/// <summary>
/// A chained hash table over one range of slots. Buckets hold links: an address in the low 48 bits and 16 bits of the
/// hash above, so that most records that do not match are passed without being compared.
/// </summary>
/// <remarks>
/// A keyspace of millions of keys that doubled at once would stop the store for tens of milliseconds; the
/// <see cref="Keyspace"/> has 64 of these, each of which doubles on its own.
/// By aspect: this file finds and changes one record; Members keeps the rings of collections up to date;
/// Expiry applies deadlines; Walks goes over all of them; Eviction picks one at random.
/// </remarks>
/// <param name="arena">Where records lie.</param>
/// <param name="incarnations">What the indices in versions stand for.</param>
/// <param name="seed">Of the hash that finds records.</param>
/// <param name="first">The first slot of the range.</param>
internal sealed unsafe partial class Partition(Arena arena, IncarnationIds incarnations, ulong seed, int first)
{
    public const int InitialBuckets = 16;

    private const ulong AddressMask = (1UL << 48) - 1;

    private readonly DatabaseCounts[] _databases = new DatabaseCounts[StorageKey.Databases];
    private ulong[] _buckets = NewBuckets(arena, InitialBuckets, replaced: 0);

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
    public Record* FindAny(ReadOnlySpan<byte> key, ulong hash)
    {
        for (var link = Bucket(hash); link != 0; link = RecordAt(link)->Next)
        {
            if (MayLeadTo(link, hash) && Record.Key(RecordAt(link)).SequenceEqual(key))
                return RecordAt(link);
        }
        return null;
    }

    /// <summary>An entry whose key has this hash; two of one partition have it once in 2^64 pairs.</summary>
    public Record* Find(ulong hash)
    {
        for (var link = Bucket(hash); link != 0; link = RecordAt(link)->Next)
        {
            if (MayLeadTo(link, hash) && !RecordAt(link)->IsBare
                && Hash(Record.Key(RecordAt(link))) == hash)
            {
                return RecordAt(link);
            }
        }
        return null;
    }

    /// <summary>Adds a record for a key that has none. When it was last accessed is for the caller to say.</summary>
    public Record* Insert(ReadOnlySpan<byte> key, ulong hash, int slot, in EntryView entry)
    {
        var form = !StorageKey.NamesMember(key) ? RecordForm.Plain
            : StorageKey.NamesExpiry(key) ? RecordForm.Member | RecordForm.Expiry
            : RecordForm.Member;
        var record = Allocate(key, entry.Value.Length, entry.ExpiresAtMs != 0, form);
        Record.SetEntry(record, entry, incarnations.IndexOf(entry.Version.Incarnation));
        AddToBucket(record, hash);
        if (form != RecordForm.Plain)
            Attach(record);
        Count++;
        Tally(record, +1);
        Digests.Add(slot, hash, ContentHash.DigestTerm(key, entry));
        return record;
    }

    /// <summary>Gives an entry to a record that had none, on which members hang.</summary>
    public Record* Fill(Record* record, ulong hash, int slot, in EntryView entry)
    {
        _bare--;
        record = Rewrite(record, hash, entry);
        Count++;
        Digests.Add(slot, hash, ContentHash.DigestTerm(Record.Key(record), Record.View(record, incarnations)));
        return record;
    }

    /// <summary>
    /// Gives the key of <paramref name="record"/> another entry, in place where it fits. The value may be the old
    /// record's.
    /// </summary>
    public Record* Replace(Record* record, ulong hash, int slot, in EntryView entry)
    {
        var key = ContentHash.OfKey(Record.Key(record));
        var change = ContentHash.Term(key, entry) - ContentHash.Term(key, Record.View(record, incarnations));
        record = Rewrite(record, hash, entry);
        Digests.Add(slot, hash, change);
        return record;
    }

    /// <summary>Forgets every record; the arena gives their memory back.</summary>
    public int Clear()
    {
        var dropped = Count;
        _buckets = NewBuckets(arena, InitialBuckets, _buckets.Length);
        Count = 0;
        Tombstones = 0;
        TombstoneBytes = 0;
        Expiring = 0;
        Members = 0;
        Rules = 0;
        Missing = 0;
        _bare = 0;
        Array.Clear(_databases);
        Digests.Clear();
        return dropped;
    }

    /// <summary>As <see cref="Replace"/>, where the digest does not change.</summary>
    private Record* Rewrite(Record* record, ulong hash, in EntryView entry)
    {
        var size = Record.SizeOf(Record.Key(record).Length, entry.Value.Length, entry.ExpiresAtMs != 0, record->Form);
        var startIndex = incarnations.IndexOf(entry.Version.Incarnation);
        var before = MemberRing.StateOf(record);
        if (record->IsExpiry && !Record.Value(record).SequenceEqual(entry.Value))
            RingOf(OwnerOf(record)).SetLapsedAreFinal(false);
        Tally(record, -1);
        var written = record;
        if (Arena.Capacity(size) != Arena.Capacity(record->Size))
        {
            written = (Record*)arena.Allocate(size);
            Record.SetKey(written, Record.Key(record), record->Form);
            written->Next = record->Next;
            written->LastAccess = record->LastAccess;
        }
        var oldSize = record->Size;
        if (record->Form == RecordForm.Plain)
            Record.SetEntry(written, entry, startIndex);
        else
            Record.SetEntryAndTail(written, entry, startIndex, tailFrom: record);
        if (written != record)
        {
            LinkTo(record, hash) = Link(written, hash);
            if (record->Form == RecordForm.Member)
                RingOf(OwnerOf(written)).OnMoved(record, written);
            arena.Free((byte*)record, oldSize);
        }
        if (written->IsExpiry)
            Attach(written);
        else if (MemberRing.StateOf(written) != before)
            OnMemberChanged(written, before);
        Tally(written, +1);
        return written;
    }

    /// <summary>
    /// Takes out the entry of the record that <paramref name="link"/> leads to. Where members hang on its key, a bare
    /// record takes its place, and the link leads to that.
    /// </summary>
    private void Remove(ref ulong link)
    {
        var record = RecordAt(link);
        var key = Record.Key(record);
        var hash = Hash(key);
        Digests.Add(Slot.Of(key), hash, -ContentHash.DigestTerm(key, Record.View(record, incarnations)));
        Tally(record, -1);
        Count--;
        if (record->IsMember && !_isSifting)
            Detach(record);
        if (!RingOf(record).Head.IsEmpty)
        {
            var bare = Strip(record);
            bare->Next = record->Next;
            link = Link(bare, hash);
            Tally(bare, +1);
        }
        else
        {
            link = record->Next;
        }
        arena.Free((byte*)record, record->Size);
    }

    private Record* Allocate(ReadOnlySpan<byte> key, int valueLength, bool hasExpiry, RecordForm form)
    {
        var record = (Record*)arena.Allocate(Record.SizeOf(key.Length, valueLength, hasExpiry, form));
        Record.SetKey(record, key, form);
        return record;
    }

    private void AddToBucket(Record* record, ulong hash)
    {
        if (Count + _bare >= _buckets.Length)
            Grow();
        ref var bucket = ref Bucket(hash);
        record->Next = bucket;
        bucket = Link(record, hash);
    }

    private static ulong[] NewBuckets(Arena arena, int count, int replaced)
    {
        arena.BucketBytes += (count - replaced) * sizeof(ulong);
        return new ulong[count];
    }

    public static Record* RecordAt(ulong link) => (Record*)(link & AddressMask);

    public static bool MayLeadTo(ulong link, ulong hash) => ((link ^ hash) & ~AddressMask) == 0;

    private static ulong Link(Record* record, ulong hash) => (ulong)record | (hash & ~AddressMask);

    private ulong Hash(ReadOnlySpan<byte> key) => ByteHash.Of(key, seed);

    public ref ulong Bucket(ulong hash) => ref _buckets[hash & ((ulong)_buckets.Length - 1)];

    private ref ulong LinkTo(Record* record, ulong hash)
    {
        ref var link = ref Bucket(hash);
        while (RecordAt(link) != record)
            link = ref RecordAt(link)->Next;
        return ref link;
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

    /// <summary>Counts a key that clients see: one with a value, or with members that have one.</summary>
    private void TallyKey(Record* record, int by)
    {
        var isExpiring = record->HasExpiry;
        if (record->IsCollection ? !TallyHead(record, by, ref isExpiring) : record->Kind != EntryKind.Value)
            return;
        ref var database = ref _databases[StorageKey.DatabaseOf(Record.Key(record))];
        database.Keys += by;
        if (isExpiring)
            database.Expiring += by;
    }

    private void Grow()
    {
        var old = _buckets;
        _buckets = NewBuckets(arena, old.Length * 2, old.Length);
        foreach (var head in old)
        {
            var link = head;
            while (link != 0)
            {
                var record = RecordAt(link);
                var next = record->Next;
                ref var bucket = ref Bucket(Hash(Record.Key(record)));
                record->Next = bucket;
                bucket = link;
                link = next;
            }
        }
    }
}
