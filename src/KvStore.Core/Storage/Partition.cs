using System.Runtime.CompilerServices;
using KvStore.Core.Memory;
using KvStore.Core.Slots;
using KvStore.Core.Storage.Documents;
using KvStore.Core.Storage.Pages;
using KvStore.Core.Storage.Sets;
using KvStore.Core.Storage.Sweeps;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <summary>
/// The entries of one range of slots. Each key has a record, which leads to its members and its expiry entry. This type
/// finds, reads and writes one entry of any of the three sorts, and keeps the counts and digests.
/// </summary>
internal sealed unsafe partial class Partition
{
    private readonly IncarnationIds _incarnations;

    // No entry of a stripe's keys has a later clock, so a flush need look for survivors only in recent stripes.
    private readonly ulong[] _newestClocks = new ulong[BucketTable.Stripes];
    private byte[] _ownerName = [];
    private byte[] _name = [];

    /// <summary>Creates an empty partition.</summary>
    /// <param name="arena">Where records and pages lie.</param>
    /// <param name="codec">Packs the members.</param>
    /// <param name="seed">Of the hash that finds records.</param>
    public Partition(Arena arena, MemberCodec codec, ulong seed)
    {
        (Codec, _incarnations) = (codec, codec.Incarnations);
        Keys = new KeyTable(arena, codec, seed);
        Packed = new PackedSets(Keys, codec);
        Large = new LargeSets(arena, codec, seed);
        Members = new MemberStore(this);
        Lists = new ListWriter(this, Large.Store);
        Expirer = new Expirer(this);
        Fields = new FieldExpirer(this);
    }

    public MemberCodec Codec { get; }

    public KeyTable Keys { get; }

    public PackedSets Packed { get; }

    public LargeSets Large { get; }

    public MemberStore Members { get; }

    public ListWriter Lists { get; }

    public required DocumentStore Documents { get; init; }

    public Expirer Expirer { get; }

    public FieldExpirer Fields { get; }

    public EarliestDeadline Deadlines { get; } = new();

    public PartitionCounts Counts { get; } = new();

    /// <summary>Of the slots in this range.</summary>
    public SlotDigests Digests { get; } = new(Keyspace.SlotsPerPartition);

    /// <summary>The members under a key's record, which may be null.</summary>
    public KeyMembers MembersOf(Record* key) => new(key, Packed);

    /// <summary>The place of the own entry of a key that a walk has come to.</summary>
    public EntryPlace PlaceOf(Record* key) => new()
    {
        Key = key,
        Hash = Keys.HashOf(Record.Key(key)),
        Slot = Slot.Of(Record.Key(key)),
        Exists = !key->IsBare,
    };

    /// <summary>The storage key of an entry that exists. It is valid until the next call.</summary>
    public ReadOnlySpan<byte> NameOf(EntryPlace place)
    {
        if (place.Type == KeyType.None)
            return Record.Key(place.Key);
        var owner = StorageKey.Parse(Record.Key(place.Key));
        if (place.Type == KeyTypes.Expiry)
            return owner.Expiry.In(ref _name);
        var (members, mark) = (place.Members, Codec.Scratch.Mark);
        var member = Codec.NameOf(members, members.Start + place.Offset);
        var name = new StorageKey(owner.Database, owner.Key, place.Type, member).In(ref _name);
        Codec.Scratch.Release(mark);
        return name;
    }

    /// <summary>Reads a page from a member on. <see cref="NameOf"/> must not be called meanwhile.</summary>
    public PageReader ReadFrom(EntryPlace first) => new(first, Codec, ref _name);

    /// <summary>Writes an entry, and keeps the place of its key valid. That of a tombstone stays valid too.</summary>
    /// <param name="place">From a lookup or a walk.</param>
    /// <param name="name">The storage key.</param>
    /// <param name="entry">Its value may lie in the keyspace.</param>
    /// <param name="options">For a member.</param>
    public void Write(
        ref EntryPlace place, ReadOnlySpan<byte> name, in EntryView entry, in MemberOptions options = default)
    {
        NoteWrite(place.Hash, entry);
        if (place.IsMember)
            Members.Write(ref place, name, entry, options);
        else
            WriteWhole(ref place, name, entry);
    }

    /// <summary>
    /// As <see cref="Write"/> for a plain record, if one value replaces another in place and so no count changes.
    /// </summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public bool TryOverwrite(ref EntryPlace place, ReadOnlySpan<byte> name, in EntryView entry)
    {
        var record = place.Key;
        if (record == null || !record->HasShapeOf(entry))
            return false;
        NoteWrite(place.Hash, entry);
        var key = ContentHash.OfKey(name);
        var body = Record.Body(record);
        var old = new EntryView(Record.Version(record, _incarnations), entry.Kind, Record.ExpiresAtMs(record), body);
        var change = ContentHash.Term(key, entry, entry.Stored.Hash)
            - ContentHash.Term(key, old, ContentHash.OfValue(body));
        Digests.Add(place.Slot, place.Hash, change);
        Record.SetEntry(record, entry, _incarnations.IndexOf(entry.Version.Incarnation), RecordForm.Plain);
        return true;
    }

    /// <summary>Notes the clock and the deadline of an entry that is written under the key with this hash.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void NoteWrite(ulong hash, in EntryView entry)
    {
        NoteClock(hash, entry.Version.Clock);
        if (entry is { ExpiresAtMs: not 0, Kind: EntryKind.Value })
            Deadlines.Note(entry.ExpiresAtMs);
    }

    /// <summary>The same for an entry without a deadline.</summary>
    public void NoteClock(ulong hash, ulong clock)
    {
        ref var newest = ref _newestClocks[hash % BucketTable.Stripes];
        newest = Math.Max(newest, clock);
    }

    /// <summary>Takes out an entry, and the record of its key if nothing is left. The place then has no key.</summary>
    public void Remove(ref EntryPlace place)
    {
        if (place.IsMember)
        {
            Members.Take(ref place);
            Members.Tidy(ref place, mayMerge: true);
            return;
        }
        Digests.Add(place.Slot, place.Hash, -Record.Term(place.Whole, ContentHash.OfKey(NameOf(place)), Codec));
        Tally(ref place, -1);
        place.Exists = false;
        if (place.Type == KeyTypes.Expiry)
        {
            Keys.Free(place.Whole);
            *Record.Head(place.Key) = new KeyHead { Sets = Record.Head(place.Key)->Sets };
        }
        else if (place.Key->Form == RecordForm.Plain)
        {
            Keys.Remove(place.Key, place.Hash);
            place.Key = null;
            return;
        }
        else
        {
            var form = place.Key->Form | RecordForm.Bare;
            place.Key = place.Key->IsPacked
                ? Keys.Reshape(place.Key, place.Hash, form)
                : Keys.Rewrite(place.Key, place.Hash, default, form);
        }
        Tally(ref place, +1);
        Shrink(ref place);
    }

    /// <summary>Gives the key of a place a record with a head. Clients see no change.</summary>
    public void AddHead(ref EntryPlace place, ReadOnlySpan<byte> name)
    {
        if (place.Key == null)
            AddBare(ref place, name, default, RecordForm.Headed);
        else if (!place.Key->HasHead)
            place.Key = Keys.Reshape(place.Key, place.Hash, place.Key->Form | RecordForm.Headed);
    }

    /// <summary>Adds a record without an entry for the key that a storage key belongs to.</summary>
    public void AddBare(ref EntryPlace place, ReadOnlySpan<byte> name, in EntryView contents, RecordForm form) =>
        place.Key = Keys.Add(
            StorageKey.Parse(name).Owner.In(ref _ownerName), place.Hash, contents, form | RecordForm.Bare);

    /// <summary>Takes from a key's record what has become empty, or removes it if that is everything.</summary>
    public void Shrink(ref EntryPlace place)
    {
        var (key, form) = (MembersOf(place.Key), place.Key->Form);
        if (place.Key->IsPacked && Record.Packed(place.Key)->Count == 0 && !Record.HasPackedDeadlines(place.Key))
            form &= ~RecordForm.Packed;
        if (place.Key->HasHead && key.Expiry == null && Record.Head(place.Key)->Sets == null)
            form &= ~RecordForm.Headed;
        if (form == RecordForm.Bare)
        {
            Keys.Remove(place.Key, place.Hash);
            place.Key = null;
        }
        else if (form != place.Key->Form)
        {
            place.Key = Keys.Reshape(place.Key, place.Hash, form);
        }
    }

    /// <summary>Counts a key, or takes it out of the counts before a change.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public void TallyKey(Record* key, int by) => Counts.AddKey(MembersOf(key), by);

    /// <summary>
    /// The stripes of <see cref="BucketTable"/> in which an entry may have this clock or a later one.
    /// </summary>
    public ulong StripesFrom(ulong clock)
    {
        var stripes = 0UL;
        for (var i = 0; i < BucketTable.Stripes; i++)
            stripes |= _newestClocks[i] >= clock ? 1UL << i : 0;
        return stripes;
    }

    /// <summary>Counts the keys by another table, which takes a walk over all of them.</summary>
    public void UsePins(PinTable pins)
    {
        Counts.UsePins(pins);
        if (!pins.IsEmpty)
            Keys.Buckets.ForEach(record => Counts.AddPinned(MembersOf((Record*)record)));
    }

    /// <summary>
    /// Frees pages of dropped sets and shrinks a sparse table, and returns how much of a budget it used.
    /// </summary>
    public int Reclaim(int budget)
    {
        // Merging a bucket, which is empty as a rule, costs a fraction of freeing a member.
        const int bucketsPerMember = 8;
        Large.Drafted.Tick();
        var freed = Large.FreeDropped(budget);
        var merged = Keys.Buckets.Shrink((int)Math.Min((long)(budget - freed) * bucketsPerMember, int.MaxValue));
        // A merged bucket may have records on both sides of a scrub's cursor.
        if (merged > 0)
            Digests.AbandonScrub();
        // One long name must not keep its buffer.
        if (_name.Length + _ownerName.Length > Arena.MaxSmall)
            (_name, _ownerName) = ([], []);
        return freed + (merged / bucketsPerMember);
    }

    /// <summary>Forgets every entry. The arena gives their memory back.</summary>
    public void Clear()
    {
        Keys.Clear();
        Large.Clear();
        Counts.Clear();
        Digests.Clear();
    }

    /// <summary>Takes the place of a flushed partition, for the walks that are running and for the counters.</summary>
    public void Succeed(Partition flushed)
    {
        Large.Pages.Succeed(flushed.Large.Pages);
        Expirer.Succeed(flushed.Expirer);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void WriteWhole(ref EntryPlace place, ReadOnlySpan<byte> name, in EntryView entry)
    {
        var key = ContentHash.OfKey(name);
        var before = place.Exists ? Record.Term(place.Whole, key, Codec) : 0;
        if (place.Key != null)
            Tally(ref place, -1);
        if (place.Type == KeyType.None)
            WriteOwn(ref place, name, entry);
        else
            WriteExpiry(ref place, name, entry);
        place.Exists = true;
        Tally(ref place, +1);
        Digests.Add(place.Slot, place.Hash, Record.Term(place.Whole, key, Codec) - before);
    }

    private void Tally(ref EntryPlace place, int by)
    {
        if (place.Exists)
            Counts.AddRecord(place.Whole, isExpiry: place.Type == KeyTypes.Expiry, by);
        TallyKey(place.Key, by);
    }

    private void WriteOwn(ref EntryPlace place, ReadOnlySpan<byte> name, in EntryView entry)
    {
        if (place.Key == null)
        {
            place.Key = Keys.Add(name, place.Hash, entry, RecordForm.Plain);
            return;
        }
        // These members are newer than the entry, and their base is about to change.
        if (place.Key->IsPacked && PackedSets.MayShareRecord(entry))
        {
            Packed.Rebase(ref place, entry);
            return;
        }
        if (place.Key->IsPacked)
            Members.Unpack(ref place, undoLog: null);
        place.Key = Keys.Rewrite(place.Key, place.Hash, entry, place.Key->Form & ~RecordForm.Bare);
    }

    private void WriteExpiry(ref EntryPlace place, ReadOnlySpan<byte> name, in EntryView entry)
    {
        var written = Keys.Allocate([], entry, RecordForm.Plain);
        AddHead(ref place, name);
        var head = Record.Head(place.Key);
        if (head->Expiry != null)
        {
            head->LapsedAreFinal &= MembersOf(place.Key).Rule.FromClock
                <= ExpiryRule.Read(entry.Version, entry.ExpiresAtMs, Record.Body(written)).FromClock;
            Keys.Free(head->Expiry);
        }
        head->Expiry = written;
        head->IsSpent = false;
    }
}
