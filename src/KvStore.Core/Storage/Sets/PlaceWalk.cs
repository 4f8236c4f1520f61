using System.Runtime.InteropServices;
using KvStore.Core.Storage.Pages;

namespace KvStore.Core.Storage.Sets;

/// <summary>
/// Walks over all members of a set, tombstones included. A tombstone may be written through <see cref="Place"/>.
/// </summary>
/// <param name="key">The place of the key.</param>
/// <param name="set">Its large set; null for its packed members.</param>
/// <param name="isOfTombstones">True to leave out the pages that have none.</param>
[StructLayout(LayoutKind.Auto)]
internal unsafe struct PlaceWalk(EntryPlace key, LargeSet* set, bool isOfTombstones = false)
{
    public EntryPlace Place = key.FirstOf(set == null ? null : set->Names.First);

    private bool _hasBegun;

    /// <summary>Walks over any set of the key, which may be its packed deadline entries.</summary>
    public PlaceWalk(EntryPlace key, in MemberSet set, bool isOfTombstones = false)
        : this(key, set.Large, isOfTombstones) => Place = key.FirstIn(set);

    public bool MoveNext()
    {
        if (_hasBegun)
            Place.Skip();
        _hasBegun = true;
        while (!Place.IsInPage || (isOfTombstones && Place.Page != null && Place.Page->Live == Place.Page->Count))
        {
            var next = Place.Page == null ? null : PageTree.Neighbour(Place.Page);
            if (next == null)
                return false;
            Place = Place.FirstOf(next);
        }
        return true;
    }
}
