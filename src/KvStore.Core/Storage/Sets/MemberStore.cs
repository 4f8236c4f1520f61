using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KvStore.Core.Storage.Cold;
using KvStore.Core.Storage.Pages;

namespace KvStore.Core.Storage.Sets;

// Each member of a collection is an entry with its own version, so replication, the log, digests and backups treat all
// types alike. Each node derives its indexes from those entries.
//
//   Type         A member's name                       Its value                        Order
//   hash         the field                             the value                        arrival
//   set          the member                            empty                            arrival
//   sorted set   the member                            the score, sortable as bytes     score, then name
//   list         a position that is never used twice   the element                      name
//   stream       a tag and an id (StreamNames)         its fields or state              name
//   JSON         "$", the only member                  compact text (Patches)           name
//   chunks       the number of a chunk                 its bytes (StoredString)         name
//   module       a kind, and more (TypeModule)         as the module defines it         name
//
// Hashes and sets keep the order of arrival up to 512 members, as Redis does. Larger ones have no promised order.
//
// Members are packed into pages (MemberCodec). A version is stored as its difference from the page's base, in one to
// five bytes, and a list's position and a stream's id as differences from the version. A stream's field names are
// stored once in each page. A tombstone stays in its page. A collection has one of two forms:
//
// * A small collection is one page in its key's record, and is searched linearly. It must be the only type under its
//   key. A hash's deadline entries (FieldExpirer) are a second page in that record, with the same limits. If either
//   page outgrows them, both become large sets.
// * A large set is a B+tree of pages (PageTree). Lists and streams are ordered by name. Hashes, sets and sorted sets
//   are ordered by the hash of the name, which is also the cursor of HSCAN, and a sorted set has a second tree by
//   score. A million elements need three levels.
//
// NewCollection and PlainCollection are fast paths, for creating a small collection and for writing to one that has a
// single type and no deadlines. MemberRun writes many members as one mutation. WalkCursor and PageTable explain why a
// walk cannot miss a member that moves.
//
// Work on a large set is done in slices, so that it does not block the store:
//
// * Deletion. A set keeps the sum of its members' digest terms, so it is dropped in O(1). Its pages are freed in the
//   following ticks.
// * Expiry. Bounds on the members' clocks and deadlines show in O(1) that none or all have expired. An expired set of
//   more than 1,024 members is retired: it is absent at once, new members start another set, and the sweep makes the
//   tombstones.
// * Tombstones. A page knows its oldest deletion, so a sweep finds tombstones without reading the other pages.
// * The scrub checks each page against a checksum of its bytes, and derives the set's digest again if one differs.
// * A very large trim leaves its members to a Removal.

/// <summary>How a member is written, where that is not as usual.</summary>
/// <param name="UndoLog">Is told if the collection changes its form.</param>
/// <param name="Sequence">Its place in the order of arrival, from 1; 0 for the usual one.</param>
/// <param name="WasPaged">
/// True for a member that was taken out of a large set and is put back. A running walk will then still find it.
/// </param>
/// <param name="WasPacked">
/// True for a member that a rollback returns to its packed page, which may be too long until the rollback ends.
/// </param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct MemberOptions(
    IUndoLog? UndoLog = null, uint Sequence = 0, bool WasPaged = false, bool WasPacked = false);

/// <summary>
/// Writes the members of a partition, and keeps its counts and digests for them. A collection is packed in its key's
/// record while it is small and is all that the key has. It then becomes a large set, and stays one until it is empty.
/// </summary>
internal sealed unsafe class MemberStore(Partition partition)
{
    /// <summary>The bytes that a member takes in a page beside its name and value, as a rule.</summary>
    public const int OverheadBytes = 8;

    private MemberCodec Codec => partition.Codec;

    /// <summary>Finds a member of the place's type under its key, or where it would be added.</summary>
    public void Find(ref EntryPlace place, ReadOnlySpan<byte> member)
    {
        place.Exists = false;
        if (place.Key == null)
            return;
        if (place.Key->IsPacked && Record.Packed(place.Key)->Type == PackedSets.RecordTypeFor(place.Type))
            partition.Packed.Find(ref place, member);
        for (var set = place.Key->HasHead ? Record.Head(place.Key)->Sets : null; set != null; set = set->Next)
        {
            if (set->Type != place.Type || place.Exists)
                continue;
            var page = place.Page;
            var offset = place.Offset;
            partition.Large.Find(set, member, ref place);
            if (place.Exists || !set->IsRetired)
                continue;
            place.Page = page;
            place.Offset = offset;
        }
    }

    /// <inheritdoc cref="Partition.Write"/>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public void Write(ref EntryPlace place, ReadOnlySpan<byte> name, in EntryView entry, in MemberOptions options)
    {
        if (place.Type == KeyType.Json)
            partition.Documents.OnLosing(partition, place);
        var own = place.MemberAt != 0 ? name[place.MemberAt..] : StorageKey.Parse(name).Member;
        var member = new PageMember(own, entry, options.Sequence);
        if (NeedsOtherSet(ref place, member, options.WasPacked))
        {
            WriteElsewhere(ref place, name, member, options);
            return;
        }
        var key = ContentHash.OfKey(name);
        var term = ContentHash.Term(key, entry);
        var old = place.Exists ? place.Header : new MemberHeader { Kind = EntryKind.Deleted };
        var set = place.Page != null || (place.Key != null && place.Key->IsPacked)
            ? place.Set
            : Open(ref place, name, member, mayPack: !options.WasPaged);
        var isTallied = place.Type == KeyTypes.FieldDeadline
            ? entry.Kind != old.Kind
            : MayChangeKey(place.Key, set, entry.ExpiresAtMs | old.ExpiresAtMs, entry.Kind != old.Kind);
        // A stream may become a remnant, or cease to be one.
        isTallied |= place.Type == KeyType.Stream && StreamParts.KindOf(own) is null
            && (entry.Kind != EntryKind.Value || partition.MembersOf(place.Key).HasRemnant);
        if (isTallied)
            partition.TallyKey(place.Key, -1);
        if (place.Exists)
            term -= Dismiss(ref place, key, old);
        Count(entry.Kind, entry.ExpiresAtMs, set, +1);
        partition.Counts.ColdBytes += entry.Stored.ColdBytes;
        AddTerm(ref place, set, term);
        if (set == null)
            partition.Packed.Write(ref place, member, hadValue: old.Kind == EntryKind.Value);
        else if (place.Exists)
            partition.Large.Replace(ref place, old, member);
        else
            partition.Large.Insert(set, ref place, member, isNew: !options.WasPaged);
        if (entry.IsLapsed && place.Key->HasHead)
            Record.Head(place.Key)->LapsedAreFinal = false;
        if (isTallied)
            partition.TallyKey(place.Key, +1);
        // So a collection that is replaced again and again is freed faster than it is written.
        if (partition.Large.HasDropped)
            partition.Large.FreeDropped(budget: 1);
    }

    /// <summary>
    /// Removes a member. The next one of its page gets the place, and <see cref="Tidy"/> must follow.
    /// </summary>
    public void Take(ref EntryPlace place)
    {
        if (place.Type == KeyType.Json)
            partition.Documents.OnLosing(partition, place);
        var name = partition.NameOf(place);
        var old = place.Header;
        var isTallied = old.Kind == EntryKind.Value;
        if (isTallied)
            partition.TallyKey(place.Key, -1);
        AddTerm(ref place, place.Set, -Dismiss(ref place, ContentHash.OfKey(name), old));
        if (place.Page == null)
            partition.Packed.Remove(ref place);
        else
            partition.Large.Remove(place, old, old.Kind == EntryKind.Value ? StorageKey.Parse(name).Member : []);
        if (isTallied)
            partition.TallyKey(place.Key, +1);
    }

    /// <summary>
    /// Removes all members of a page that has only deletions, as pops leave them. <see cref="Tidy"/> must follow.
    /// </summary>
    public void TakeDeletions(EntryPlace first)
    {
        var (terms, count) = (UInt128.Zero, first.Page->Count);
        for (var page = partition.ReadFrom(first); page.TryRead(out var name, out var entry);)
            terms += ContentHash.DigestTerm(name, entry);
        AddTerm(ref first, first.Set, -terms);
        Count(EntryKind.Deleted, expiresAtMs: 0, first.Set, -count);
        first.Set->Sums.Tally.Add(EntryKind.Deleted, expiresAtMs: 0, -count);
        (first.Page->Count, first.Page->Length) = (0, 0);
    }

    /// <summary>
    /// Frees the page, the set and the key of a place as far as they are empty. Only its key stays valid.
    /// </summary>
    /// <param name="place">Where members were taken.</param>
    /// <param name="mayMerge">False to keep all other pages of the set.</param>
    public void Tidy(ref EntryPlace place, bool mayMerge)
    {
        var set = place.Set;
        if (set != null)
            partition.Large.Tidy(place.Page, mayMerge);
        if (set != null && set->Names.First == null)
            partition.Large.Drop(Unlink(set));
        place.Page = null;
        partition.Packed.TidyDeadlines(ref place);
        partition.Shrink(ref place);
    }

    /// <summary>Turns the packed members of a key into large sets. Clients see no change.</summary>
    public void Unpack(ref EntryPlace place, IUndoLog? undoLog)
    {
        undoLog?.OnUnpacking(place.Key, Record.Members(place.Key));
        var set = CopyToPages(place.FirstOf(null));
        var deadlines = CopyToPages(place.FirstDeadline);
        var form = (place.Key->Form & ~RecordForm.Packed) | RecordForm.Headed;
        place.Key = partition.Keys.Reshape(place.Key, place.Hash, form);
        if (set != null)
            Link(place.Key, set);
        if (deadlines != null)
            Link(place.Key, deadlines);
    }

    /// <summary>Puts a large set into its key's chain.</summary>
    public static void Link(Record* key, LargeSet* set)
    {
        var type = set->Type;
        var link = &Record.Head(key)->Sets;
        while (*link != null && (*link)->Type > type)
            link = &(*link)->Next;
        set->Key = key;
        set->Next = *link;
        *link = set;
    }

    public static LargeSet* Unlink(LargeSet* set)
    {
        var link = &Record.Head(set->Key)->Sets;
        while (*link != set)
            link = &(*link)->Next;
        *link = set->Next;
        return set;
    }

    // A tombstone takes no more room than it frees, or is soon collected.
    private static bool NeedsOtherSet(ref EntryPlace place, in PageMember member, bool wasPacked)
    {
        var hasValue = member.Entry.Kind == EntryKind.Value;
        if (place.Page != null)
            return hasValue && place.Set->IsRetired;
        return place.Key != null && place.Key->IsPacked && (hasValue || !place.Exists)
            && (Record.Packed(place.Key)->Type != PackedSets.RecordTypeFor(place.Type)
                || !(wasPacked || PackedSets.HasRoom(ref place, SizeOf(member))));
    }

    private static int SizeOf(in PageMember member) =>
        member.Name.Length + member.Entry.Stored.Raw.Length + OverheadBytes;

    // Whether a write may change how its key is counted.
    private static bool MayChangeKey(Record* key, LargeSet* set, long deadlines, bool changesKind) =>
        deadlines != 0
        || (changesKind && (set == null ? Record.Packed(key)->Live : set->Sums.Tally.Live) <= 1)
        || (key->HasHead && Record.Head(key)->Expiry != null);

    // Returns null for an empty page.
    private LargeSet* CopyToPages(EntryPlace member)
    {
        if (!member.IsInPage)
            return null;
        var set = partition.Large.Add(member.Type);
        for (var mark = Codec.Scratch.Mark; member.IsInPage; member.Skip(), Codec.Scratch.Release(mark))
        {
            var name = partition.NameOf(member);
            var entry = member.Read(Codec);
            set->Digest += ContentHash.DigestTerm(name, entry);
            var (unknown, own) = (default(EntryPlace), name.Length - StorageKey.Parse(name).Member.Length);
            partition.Large.Insert(set, ref unknown, new(name[own..], entry, sequence: 0), isNew: false);
        }
        partition.Counts.AddMembers(set->Sums.Tally, arePaged: false, -1);
        partition.Counts.AddMembers(set->Sums.Tally, arePaged: true, +1);
        return set;
    }

    // Takes the member out of a retired set, or unpacks its collection.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void WriteElsewhere(
        ref EntryPlace place, ReadOnlySpan<byte> name, in PageMember member, MemberOptions options)
    {
        // The value may lie in what is about to be freed.
        var entry = member.Entry;
        var value = new StoredValue(entry.Stored.Raw.ToArray(), entry.Stored.Reader);
        var copy = new EntryView(entry.Version, entry.Kind, entry.ExpiresAtMs, value);
        if (place.Page == null)
        {
            Unpack(ref place, options.UndoLog);
        }
        else
        {
            partition.Remove(ref place);
            options = options with { WasPaged = true };
        }
        Find(ref place, member.Name);
        Write(ref place, name, copy, options);
    }

    // Makes room for the first member of its type. Returns its large set, or null for a packed one.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private LargeSet* Open(ref EntryPlace place, ReadOnlySpan<byte> name, in PageMember member, bool mayPack)
    {
        var key = place.Key;
        if (mayPack && SizeOf(member) <= PageView.MaxBytes
            && (key == null || (!partition.MembersOf(key).First.Exists
                && (key->IsBare || PackedSets.MayShareRecord(place.Own.Read(Codec))))))
        {
            // A list's first position has the stamp before its version.
            var first = member.Entry.Version with { Clock = Math.Max(member.Entry.Version.Clock, 1) - 1 };
            var start = place.Own.Exists ? place.OwnVersion(Codec) : first;
            var type = PackedSets.RecordTypeFor(place.Type);
            var ownMs = place.Own.Exists ? Record.ExpiresAtMs(key) : 0;
            var empty = new EntryView(start, EntryKind.Deleted, ownMs, [(byte)type, 0, 0, 0]);
            if (key == null)
                partition.AddBare(ref place, name, empty, RecordForm.Packed);
            else
                place.Key = partition.Keys.Rewrite(key, place.Hash, empty, key->Form | RecordForm.Packed);
            place.Offset = 0;
            return null;
        }
        partition.AddHead(ref place, name);
        var set = partition.Large.Add(place.Type);
        Link(place.Key, set);
        return set;
    }

    // Takes a member out of the counts, and returns its term.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private UInt128 Dismiss(ref EntryPlace place, ContentHash.KeyHash key, in MemberHeader member)
    {
        Count(member.Kind, member.ExpiresAtMs, place.Set, -1);
        partition.Counts.ColdBytes -= MemberCodec.ColdBytesOf(place.Type, member);
        var mark = Codec.Scratch.Mark;
        var term = ContentHash.Term(key, Codec.EntryOf(place.Members, member));
        Codec.Scratch.Release(mark);
        return term;
    }

    private void Count(EntryKind kind, long expiresAtMs, LargeSet* set, int by) =>
        partition.Counts.AddMembers(kind, expiresAtMs, arePaged: set != null, by);

    private void AddTerm(ref EntryPlace place, LargeSet* set, UInt128 term)
    {
        partition.Digests.Add(place.Slot, place.Hash, term);
        if (set != null)
            set->Digest += term;
    }
}
