using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Sharding;
using KvStore.Core.Slots;

namespace KvStore.Serving.Sessions;

/// <summary>
/// The order in which SCAN visits groups: range by range, and where pins divide a range, its groups by name. There a
/// cursor's tag also says whose turn it is. It is shifted by <see cref="SlotMap.DivisionOf"/>, so that it names no node
/// once the range is divided in another way, and the range begins again.
/// </summary>
internal readonly struct ScanOrder(Groups groups, int database)
{
    /// <summary>The keys of the database.</summary>
    public KeyRegion Region => groups.Map.Pins.RegionOf(database);

    /// <summary>A client's cursor with the plain tag of a node.</summary>
    public ulong Decode(ulong cursor) => CursorTag.Shifted(cursor, -ShiftOf(cursor));

    /// <summary>The opposite of <see cref="Decode"/>.</summary>
    public ulong Encode(ulong cursor) => CursorTag.Shifted(cursor, ShiftOf(cursor));

    /// <summary>The keys that a decoded cursor is among: one group's part of a range.</summary>
    public KeyRegion PartOf(ulong cursor)
    {
        var range = Region.InRanges(RangeSet.Of(CursorTag.RangeOf(cursor)));
        if (groups.Map.OwnerOf(range) is not null)
            return range;
        var owners = OwnersOf(range);
        var maker = groups.Nodes.FirstOrDefault(node => CursorTag.IsFrom(cursor, node.Replica));
        return range.Within((owners.Find(owner => owner.Name == maker?.Group) ?? owners[0]).Owned);
    }

    /// <summary>Whether other groups have keys of the database in a range.</summary>
    public bool IsShared(int range) => !Region.InRanges(RangeSet.Of(range)).Without(groups.Owned).IsEmpty;

    /// <summary>The group that follows this node's in a range; null if it is the last.</summary>
    public string? NextGroup(int range)
    {
        var own = groups.Name;
        return OwnersOf(Region.InRanges(RangeSet.Of(range))).SkipWhile(g => g.Name != own).ElementAtOrDefault(1)?.Name;
    }

    private List<GroupSlots> OwnersOf(KeyRegion range) =>
        [.. groups.Map.Groups.Where(group => !group.Owned.Within(range).IsEmpty)];

    private long ShiftOf(ulong cursor) => groups.Map.DivisionOf(CursorTag.RangeOf(cursor));
}
