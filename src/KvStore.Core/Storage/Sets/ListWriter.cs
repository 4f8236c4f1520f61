using System.Runtime.CompilerServices;
using KvStore.Core.Storage.Pages;

namespace KvStore.Core.Storage.Sets;

/// <summary>
/// The shortcut of <see cref="MemberStore.Write"/> for the pushes and pops of a large list. They change one page, and
/// nothing about the key.
/// </summary>
internal sealed unsafe class ListWriter(Partition partition, PageStore store)
{
    private readonly MemberCodec _codec = partition.Codec;

    /// <summary>Adds or deletes an element. False, without a write, if that takes more.</summary>
    /// <param name="place">Of a list's element, from a lookup.</param>
    /// <param name="name">The storage key.</param>
    /// <param name="entry">Its value stays valid.</param>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public bool TryWrite(ref EntryPlace place, ReadOnlySpan<byte> name, in EntryView entry)
    {
        var set = place.Set;
        if (set == null || set->IsRetired || set->Sums.Tally.Live <= 1 || entry.ExpiresAtMs != 0
            || Record.Head(place.Key)->Expiry != null || partition.Large.HasDropped)
            return false;
        var isWritten = place.Exists
            ? TryDelete(ref place, name, entry, out var term)
            : TryAdd(ref place, name, entry, out term);
        if (!isWritten)
            return false;
        partition.NoteClock(place.Hash, entry.Version.Clock);
        partition.Counts.AddMembers(entry.Kind, expiresAtMs: 0, arePaged: true, +1);
        partition.Digests.Add(place.Slot, place.Hash, term);
        set->Digest += term;
        set->Sums.Add(entry.Version, entry.Kind, expiresAtMs: 0);
        set->FirstClock = Math.Min(set->FirstClock, entry.Version.Clock);
        return true;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private bool TryAdd(ref EntryPlace place, ReadOnlySpan<byte> name, in EntryView entry, out UInt128 term)
    {
        var page = place.Page;
        term = default;
        if (entry.Kind != EntryKind.Value || !page->HasRoomFor(entry.Stored.Raw.Length)
            || entry.Stored.Raw.Overlaps(new(page->Bytes, page->Length)))
            return false;
        var encoded = _codec.Encode(page->View, name[place.MemberAt..], entry, sequence: 0);
        if (!page->HasRoomFor(encoded.Length))
            return false;
        term = ContentHash.DigestTerm(name, entry);
        store.Replace(&place.Set->Names, page, place.Offset, oldLength: 0, encoded);
        return true;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private bool TryDelete(ref EntryPlace place, ReadOnlySpan<byte> name, in EntryView entry, out UInt128 term)
    {
        var (view, old, mark) = (place.Page->View, place.Header, _codec.Scratch.Mark);
        term = default;
        if (entry.Kind != EntryKind.Deleted || !entry.Stored.Raw.IsEmpty || old.Kind != EntryKind.Value
            || old.ExpiresAtMs != 0)
            return false;
        term = ContentHash.OfDeleting(name, _codec.EntryOf(view, old), entry.Version);
        _codec.Scratch.Release(mark);
        partition.Counts.AddMembers(EntryKind.Value, expiresAtMs: 0, arePaged: true, -1);
        place.Set->Sums.Tally.Add(EntryKind.Value, expiresAtMs: 0, -1);
        place.Page->OldestDeletion = Math.Min(place.Page->OldestDeletion, entry.Version.Clock);
        var member = view.Start + place.Offset;
        var tombstone = _codec.EncodeDeletion(view, member, name.Length, entry.Version);
        store.Replace(&place.Set->Names, place.Page, place.Offset, (int)(PageView.Next(member) - member), tombstone);
        return true;
    }
}
