using KvStore.Core.Binary;
using KvStore.Core.Slots;

namespace KvStore.Core.Replication.Messages;

/// <summary>
/// The bytes of a slot map, in the log and between nodes. Names are short texts.
/// <code>
/// map     lineage 8, epoch 8, founder, first group, clock 8, count 2, acceptors 8 each, groups, plan, has-move 1,
/// [move] groups  count 2, each: name, owned 8, target 8, is-draining 1, generation 8
/// plan    number 8, author 8, entries per second 4, error as text, discards-strays 1
/// move    attempt 8, from, to, ranges 8, sender 8, importer 8, phase 1
/// vote    epoch 8, promised 16, accepted 16, has-value 1, [map]
/// </code>
/// </summary>
public static class SlotMapFormat
{
    private const int GroupBytes = 26;

    /// <summary>Writes a map.</summary>
    public static void Map(this ByteWriter to, SlotMap map)
    {
        to.UInt64(map.Lineage);
        to.Int64(map.Epoch);
        to.ShortText(map.Founder);
        to.ShortText(map.FirstGroup);
        to.UInt64(map.Clock);
        to.UInt16(map.Acceptors.Count);
        foreach (var acceptor in map.Acceptors)
            to.UInt64(acceptor.Value);
        to.Groups(map.Groups);
        to.Int64(map.Plan.Number);
        to.Incarnation(map.Plan.Author);
        to.Int32(map.Plan.EntriesPerSecond);
        to.Text(map.Plan.Error);
        to.Flag(map.Plan.DiscardsStrays);
        to.Flag(map.Move is not null);
        if (map.Move is not { } move)
            return;
        to.Int64(move.Attempt);
        to.ShortText(move.From);
        to.ShortText(move.To);
        to.UInt64(move.Ranges.Bits);
        to.Incarnation(move.Sender);
        to.Incarnation(move.Importer);
        to.Byte((byte)move.Phase);
    }

    /// <summary>Reads a map, and checks that it gives every range one owner.</summary>
    public static SlotMap Map(this ref ByteReader from)
    {
        var map = new SlotMap
        {
            Lineage = from.UInt64(),
            Epoch = from.Number(),
            Founder = from.ShortText(),
            FirstGroup = from.ShortText(),
            Clock = from.UInt64(),
            Acceptors = ReadAcceptors(ref from),
            Groups = from.Groups(),
            Plan = new(from.Number(), from.Incarnation(), from.Int32(), from.Text()) { DiscardsStrays = from.Flag() },
            Move = from.Flag() ? ReadMove(ref from) : null,
        };
        if (map.Clock >= from.ClockLimit || map.Plan.EntriesPerSecond < 0)
            throw from.Malformed("a slot map with a clock or a rate out of range");
        var isOwnedOnce = CoversOnce(map.Groups.Select(static g => g.Owned));
        var isMoveOwned = map.Move is not { } move
            || move.Ranges.Without(map[move.Phase == MovePhase.Committed ? move.To : move.From].Owned).IsEmpty;
        return isOwnedOnce && isMoveOwned ? map : throw from.Malformed("a slot map without one owner for each slot");
    }

    /// <summary>Writes the groups of a map or a plan.</summary>
    public static void Groups(this ByteWriter to, IReadOnlyList<GroupSlots> groups)
    {
        to.UInt16(groups.Count);
        foreach (var group in groups)
        {
            to.ShortText(group.Name);
            to.UInt64(group.Owned.Bits);
            to.UInt64(group.Target.Bits);
            to.Flag(group.IsDraining);
            to.UInt64(group.Generation);
        }
    }

    /// <summary>Reads groups, and checks that they give every range one target.</summary>
    public static GroupSlots[] Groups(this ref ByteReader from)
    {
        var groups = new GroupSlots[from.ShortCount(GroupBytes)];
        foreach (ref var group in groups.AsSpan())
        {
            group = new(from.ShortText(), new(from.UInt64()), new(from.UInt64()), from.Flag());
            group = group with { Generation = from.UInt64() };
        }
        return groups.Length <= SlotMap.MaxGroups
            && groups.DistinctBy(static g => g.Name, StringComparer.Ordinal).Count() == groups.Length
            && CoversOnce(groups.Select(static g => g.Target))
            ? groups
            : throw from.Malformed("groups without one target for each slot");
    }

    /// <summary>Writes an acceptor's vote.</summary>
    public static void Vote(this ByteWriter to, MapVote vote)
    {
        to.Int64(vote.Epoch);
        to.Version(vote.Promised);
        to.Version(vote.Accepted);
        to.Flag(vote.Value is not null);
        if (vote.Value is not null)
            to.Map(vote.Value);
    }

    /// <summary>Reads an acceptor's vote.</summary>
    public static MapVote Vote(this ref ByteReader from) =>
        new(from.Number(), from.Version(), from.Version(), from.Flag() ? from.Map() : null);

    private static ReplicaId[] ReadAcceptors(ref ByteReader from)
    {
        var acceptors = new ReplicaId[from.ShortCount(sizeof(ulong))];
        foreach (ref var acceptor in acceptors.AsSpan())
            acceptor = new(from.UInt64());
        return acceptors;
    }

    private static SlotMove ReadMove(ref ByteReader from)
    {
        var move = new SlotMove(
            from.Number(), from.ShortText(), from.ShortText(), new(from.UInt64()), from.Incarnation(),
            from.Incarnation(), (MovePhase)from.Byte());
        return Enum.IsDefined(move.Phase) && move.From != move.To ? move : throw from.Malformed("an impossible move");
    }

    /// <summary>Whether each range is in exactly one of the sets.</summary>
    internal static bool CoversOnce(IEnumerable<RangeSet> sets)
    {
        var (all, count) = (RangeSet.None, 0);
        foreach (var set in sets)
            (all, count) = (all.With(set), count + set.Count);
        return all == RangeSet.All && count == RangeSet.Ranges;
    }
}
