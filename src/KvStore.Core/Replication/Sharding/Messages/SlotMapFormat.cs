using KvStore.Core.Binary;
using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Messages;

/// <summary>
/// The bytes of a slot map, in the log and between nodes. Names are short texts.
/// <code>
/// map     lineage 8, epoch 8, founder, first group, clock 8, count 2, acceptors 8 each, groups, plan, flags 1,
///         [move], [pins, pinned part of the move]
/// groups  count 2, each: name, owned 8, target 8, flags 1, generation 8, [pinned parts of owned and target]
/// plan    number 8, author 8, entries per second 4, error as text, discards-strays 1
/// move    attempt 8, from, to, ranges 8, sender 8, importer 8, phase 1
/// vote    epoch 8, promised 16, accepted 16, has-value 1, [map]
/// </code>
/// Flag 1 says that a map has a move, or that a group is draining. Flag 2 says that the fields for pins follow.
/// </summary>
public static class SlotMapFormat
{
    private const int GroupBytes = 26;
    private const byte HasPins = 2;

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
        WriteFlags(to, map.Move is not null, !map.Pins.IsEmpty);
        if (map.Move is { } move)
            WriteMove(to, move);
        if (map.Pins.IsEmpty)
            return;
        to.Pins(map.Pins);
        to.Pinned(map.Move?.Region ?? KeyRegion.None);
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
            Groups = ReadGroups(ref from),
            Plan = new(from.Number(), from.Incarnation(), from.Int32(), from.Text()) { DiscardsStrays = from.Flag() },
        };
        var (hasMove, hasPins) = ReadFlags(ref from);
        map = map with { Move = hasMove ? ReadMove(ref from) : null, Pins = hasPins ? from.Pins() : PinTable.None };
        if (hasPins)
        {
            // The pinned part of the move is written even if there is no move.
            var region = from.Pinned(map.Move?.Region.Unpinned ?? RangeSet.None);
            if (hasMove)
                map = map with { Move = map.Move! with { Region = region } };
        }
        if (map.Clock >= from.ClockLimit || map.Plan.EntriesPerSecond < 0)
            throw from.Malformed("a slot map with a clock or a rate out of range");
        var isOwnedOnce = CoversOnce(map.Groups.Select(static g => g.Owned), map.Pins)
            && CoversOnce(map.Groups.Select(static g => g.Target), map.Pins);
        var isMoveOwned = map.Move is not { } move
            || move.Region.Without(map[move.Phase == MovePhase.Committed ? move.To : move.From].Owned).IsEmpty;
        return isOwnedOnce && isMoveOwned ? map : throw from.Malformed("a slot map without one owner for each slot");
    }

    /// <summary>Writes the groups of a map or a plan.</summary>
    public static void Groups(this ByteWriter to, IReadOnlyList<GroupSlots> groups)
    {
        to.UInt16(groups.Count);
        foreach (var group in groups)
        {
            to.ShortText(group.Name);
            to.UInt64(group.Owned.Unpinned.Bits);
            to.UInt64(group.Target.Unpinned.Bits);
            var hasPins = group.Owned.LastPin + group.Target.LastPin > 0;
            WriteFlags(to, group.IsDraining, hasPins);
            to.UInt64(group.Generation);
            if (!hasPins)
                continue;
            to.Pinned(group.Owned);
            to.Pinned(group.Target);
        }
    }

    /// <summary>Reads the groups of a plan, and checks that they give every key one target.</summary>
    public static GroupSlots[] Groups(this ref ByteReader from, PinTable pins) =>
        ReadGroups(ref from) is var groups && CoversOnce(groups.Select(static g => g.Target), pins)
            ? groups
            : throw from.Malformed("groups without one target for each slot");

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

    private static void WriteFlags(ByteWriter to, bool first, bool hasPins) =>
        to.Byte((byte)((first ? 1 : 0) | (hasPins ? HasPins : 0)));

    private static (bool First, bool HasPins) ReadFlags(ref ByteReader from) =>
        from.Byte() is <= (HasPins | 1) and var flags
            ? ((flags & 1) != 0, (flags & HasPins) != 0)
            : throw from.Malformed("unknown flags in a slot map");

    private static GroupSlots[] ReadGroups(ref ByteReader from)
    {
        var groups = new GroupSlots[from.ShortCount(GroupBytes)];
        foreach (ref var group in groups.AsSpan())
        {
            var (name, owned, target) = (from.ShortText(), new RangeSet(from.UInt64()), new RangeSet(from.UInt64()));
            var (isDraining, hasPins) = ReadFlags(ref from);
            group = new(name, owned, target, isDraining) { Generation = from.UInt64() };
            if (hasPins)
                group = group with { Owned = from.Pinned(owned), Target = from.Pinned(target) };
        }
        return groups.Length <= SlotMap.MaxGroups
            && groups.DistinctBy(static g => g.Name, StringComparer.Ordinal).Count() == groups.Length
            ? groups
            : throw from.Malformed("too many groups, or one group twice");
    }

    private static void WriteMove(ByteWriter to, SlotMove move)
    {
        to.Int64(move.Attempt);
        to.ShortText(move.From);
        to.ShortText(move.To);
        to.UInt64(move.Region.Unpinned.Bits);
        to.Incarnation(move.Sender);
        to.Incarnation(move.Importer);
        to.Byte((byte)move.Phase);
    }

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
            from.Number(), from.ShortText(), from.ShortText(), new RangeSet(from.UInt64()), from.Incarnation(),
            from.Incarnation(), (MovePhase)from.Byte());
        return Enum.IsDefined(move.Phase) && move.From != move.To ? move : throw from.Malformed("an impossible move");
    }

    /// <summary>Whether each key is in exactly one of the regions.</summary>
    internal static bool CoversOnce(IEnumerable<KeyRegion> regions, PinTable pins)
    {
        var (all, isDisjoint) = (KeyRegion.None, true);
        foreach (var region in regions)
            (all, isDisjoint) = (all.With(region), isDisjoint && all.Within(region).IsEmpty);
        return isDisjoint && all == pins.Everything;
    }
}
