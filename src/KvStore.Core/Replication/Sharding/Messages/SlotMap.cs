using System.Text;
using KvStore.Core.Memory;
using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Messages;

// The map has an epoch, the owner and target of each range, and the move in progress (Mover). Each epoch is one
// instance of Paxos (MapProposer). The previous map names the acceptors, which are the voters of the first group. So a
// change of acceptors, or of the first group when it is drained, is an ordinary change of the map. If a majority of the
// acceptors has been forgotten, the rest decide unanimously, and only while every group is heard and none has a newer
// map. Every node stores the newest map in its log, and serves from it while the first group is down.
//
// An acceptor that starts with kv.log.accept-damage may have lost promises and accepted maps. It logs that, and then
// counts only in a unanimous decision, which includes an intact member of every earlier majority. To recover, it
// proposes the unchanged map for the next epoch. If phase one finds no accepted map, it cannot have voted on a later
// epoch, so it is a full acceptor again once this one is decided.
//
// A damaged replica of any group may also have lost a fence. So it serves only after it has heard from an undamaged
// peer of its group, or from every other group.
//
// A map also has a lineage, which is the generation of the group that made the first map. A node with keys or users
// adopts no map of another lineage, because that would hide or replace them (MapIntake). Only votes of its own
// generation count for a first map.
//
// Users travel with the map (DefinitionExchange). The first map of a lineage replaces a node's users, unless its own
// generation made that map, and a new group does not serve before it has them. Nodes of one lineage merge their users
// when their heartbeats show different hashes.
//
// There are only 64 ranges, so at most 64 groups can own data, and some own one range more than others. That is at most
// 25 % more data with up to 16 groups, 50 % from 22 groups on, and twice as much from 33 on.

/// <summary>
/// Which group owns which slots, and how far a rebalance has come. The acceptors agree on one map for each epoch, and
/// every node stores the newest that it has seen. Immutable.
/// </summary>
public sealed record SlotMap
{
    /// <summary>The group of a node that names none.</summary>
    public const string DefaultGroup = "g1";

    /// <summary>Reserved for nodes that wait to be placed in a group. They store nothing, and get no slots.</summary>
    public const string SpareGroup = "spare";

    /// <summary>The most groups in a map. Each group that stores data needs a range.</summary>
    public const int MaxGroups = 2 * RangeSet.Ranges;

    /// <summary>The map of a cluster that has never changed it: the default group owns every slot.</summary>
    public static readonly SlotMap Initial = new();

    /// <summary>Identifies the cluster: the founder's generation at the first change; 0 in the initial map.</summary>
    public ulong Lineage { get; init; }

    /// <summary>Grows by one with each change.</summary>
    public long Epoch { get; init; }

    /// <summary>The group that owned every slot at first.</summary>
    public string Founder { get; init; } = DefaultGroup;

    /// <summary>The group whose leader changes the map: the founder, unless that was drained.</summary>
    public string FirstGroup { get; init; } = DefaultGroup;

    /// <summary>The replicas of the first group that decide on the next map.</summary>
    public IReadOnlyList<ReplicaId> Acceptors { get; init; } = [];

    /// <summary>The groups, ordered by name. Each range has one owner and one target.</summary>
    public IReadOnlyList<GroupSlots> Groups { get; init; } = [new(DefaultGroup, RangeSet.All, RangeSet.All)];

    /// <summary>The prefixes whose keys are owned apart from their ranges. They change only between moves.</summary>
    public PinTable Pins { get; init; } = PinTable.None;

    /// <summary>An upper bound of the versions that moved keys had in their former groups.</summary>
    public ulong Clock { get; init; }

    /// <summary>The move in progress; null for none.</summary>
    public SlotMove? Move { get; init; }

    /// <summary>The last rebalance that was started or cancelled.</summary>
    public RebalanceState Plan { get; init; } = new(0, IncarnationId.None, 0, "");

    /// <summary>True if the keys are on several groups, or are about to be.</summary>
    public bool IsSplit => Move is not null || Groups.Count(static g => !g.Owned.IsEmpty) > 1;

    /// <summary>True once any range has changed owner.</summary>
    public bool HasMoved => Clock > 0;

    /// <summary>True until every range is with its target and the last move has been cleaned up.</summary>
    public bool IsRebalancing =>
        Move is not null || Groups.Any(static g => g.Owned != g.Target) || Dissolved is not null;

    /// <summary>A pin that is being removed, and whose keys are all where they would be without it.</summary>
    public Pin? Dissolved => Pins.All.FirstOrDefault(pin => pin.Group.Length == 0 && Groups.All(
        g => g.Owned[pin.Number] == g.Owned[Pins.ParentOf(pin)]
            && g.Target[pin.Number] == g.Target[Pins.ParentOf(pin)]));

    /// <summary>The keys on which no command may run, because they are changing owner.</summary>
    public KeyRegion Fenced => Move is { Phase: MovePhase.Fenced } move ? move.Region : KeyRegion.None;

    /// <summary>A group's entry; one without slots if the map does not have the group.</summary>
    public GroupSlots this[string group] =>
        Groups.FirstOrDefault(g => g.Name == group) ?? new(group, RangeSet.None, RangeSet.None);

    /// <summary>The group that owns the unpinned keys of a slot.</summary>
    public GroupSlots OwnerOf(int slot) => OwnerOf(new KeyPlace(Pin: 0, slot));

    /// <summary>The group that owns the keys of a place.</summary>
    public GroupSlots OwnerOf(KeyPlace place)
    {
        var at = 0;
        while (!Groups[at].Owned.Contains(place))
            at++;
        return Groups[at];
    }

    /// <summary>The group that owns a whole region; null if several share it.</summary>
    public GroupSlots? OwnerOf(KeyRegion region)
    {
        for (var at = 0; at < Groups.Count; at++)
        {
            if (region.Without(Groups[at].Owned).IsEmpty)
                return Groups[at];
        }
        return null;
    }

    /// <summary>
    /// A hash of how pins divide a range among groups; 0 if one group owns it all. A reader that visits these groups in
    /// turn has seen every key if the hash was the same at each.
    /// </summary>
    public uint DivisionOf(int range)
    {
        if (Pins.IsEmpty || OwnerOf(Pins.Everything.InRanges(RangeSet.Of(range))) is not null)
            return 0;
        var text = string.Join('\n', Pins.All.Select(static pin => $"{pin.Number} {pin.Database} {pin.Prefix}")
            .Concat(Groups.Where(g => g.Owned.PinsIn(range) != 0).Select(g => $"{g.Name} {g.Owned.PinsIn(range)}")));
        return (uint)ByteHash.Of(Encoding.UTF8.GetBytes(text), seed: 0) | 1;
    }

    /// <summary>
    /// This map with other pins. No key changes its owner, if the pins that are left out have dissolved.
    /// </summary>
    public SlotMap WithPins(PinTable pins) => (this with { Pins = pins }).With(Groups.Select(
        g => g with { Owned = pins.Translate(g.Owned, Pins), Target = pins.Translate(g.Target, Pins) }));

    /// <summary>This map with some entries added or replaced.</summary>
    public SlotMap With(params IEnumerable<GroupSlots> changed) => this with
    {
        Groups =
        [
            .. changed.Concat(Groups).DistinctBy(static g => g.Name, StringComparer.Ordinal)
                .OrderBy(static g => g.Name, StringComparer.Ordinal),
        ],
    };
}

/// <summary>The slots of one group.</summary>
/// <param name="Name">The group.</param>
/// <param name="Owned">The keys that it serves.</param>
/// <param name="Target">The keys that it will own when the rebalance has ended.</param>
/// <param name="IsDraining">True if plans give it no slots, so that it can be removed.</param>
public sealed record GroupSlots(string Name, KeyRegion Owned, KeyRegion Target, bool IsDraining = false)
{
    /// <summary>The generation of its data when the plan was made; 0 if it is not known.</summary>
    public ulong Generation { get; init; }
}

/// <summary>The settings and outcome of a rebalance.</summary>
/// <param name="Number">Grows with each plan and each cancellation.</param>
/// <param name="Author">The node that asked for it.</param>
/// <param name="EntriesPerSecond">The most keys and members to copy in a second; 0 for no limit.</param>
/// <param name="Error">Why it was given up; empty if it was not.</param>
public sealed record RebalanceState(long Number, IncarnationId Author, int EntriesPerSecond, string Error)
{
    /// <summary>True if a receiver may delete the keys that it stores in slots that it does not own.</summary>
    public bool DiscardsStrays { get; init; }
}

/// <summary>One attempt to move ranges between two groups. If either process is lost, a new attempt follows.</summary>
/// <param name="Attempt">The epoch at which it began.</param>
/// <param name="From">The donor group.</param>
/// <param name="To">The receiving group.</param>
/// <param name="Region">The keys.</param>
/// <param name="Sender">The process of the donor that reads the keys.</param>
/// <param name="Importer">The process of the receiver that writes them.</param>
/// <param name="Phase">How far it has come.</param>
public sealed record SlotMove(
    long Attempt,
    string From,
    string To,
    KeyRegion Region,
    IncarnationId Sender,
    IncarnationId Importer,
    MovePhase Phase)
{
    /// <summary>The group that must delete its copy of the ranges; null until the move is decided.</summary>
    public string? DroppedBy => Phase switch
    {
        MovePhase.Committed => From,
        MovePhase.Aborted => To,
        _ => null,
    };
}

/// <summary>The phases of a <see cref="SlotMove"/>. The byte is stored and sent.</summary>
public enum MovePhase : byte
{
    /// <summary>The donor serves the ranges, while their keys and changes are copied.</summary>
    Copying,

    /// <summary>Commands on the ranges wait, while the last changes are copied.</summary>
    Fenced,

    /// <summary>The receiver owns the ranges, and the donor deletes its copy.</summary>
    Committed,

    /// <summary>The donor keeps the ranges, and the receiver deletes its copy.</summary>
    Aborted,
}
