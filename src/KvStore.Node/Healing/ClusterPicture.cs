using KvStore.Core.Memory;

namespace KvStore.Node.Healing;

/// <summary>
/// A cluster as one of its nodes sees it, small enough to be told to another: what the two of a split are compared by.
/// </summary>
/// <param name="Members">Its members, ordered; empty for a node that is in no cluster.</param>
/// <param name="IsSettled">All members are Up and reachable, and each is one live registered replica: all of them see
/// this same picture.</param>
/// <param name="Replicas">The stores of its live registered replicas, or with groups of all its live nodes; ordered.
/// </param>
/// <param name="SinceMs">When the oldest process among those started, in Unix milliseconds by its own clock; decides
/// who is older, and nothing else.</param>
/// <param name="Sees">The identities of the other clusters of this database that its node has heard lately.</param>
internal sealed record ClusterPicture(
    IReadOnlyList<PicturedMember> Members, bool IsSettled, IReadOnlyList<ulong> Replicas, long SinceMs, IReadOnlyList<ulong> Sees)
{
    private const ulong HashSeed = 0x9e3779b97f4a7c15;

    /// <summary>The lineage of its slot map, by which different groups recognise each other; 0 without a map.</summary>
    public ulong Lineage { get; init; }

    /// <summary>Whether it has most voters of some group; null in the picture of a node outside any cluster.</summary>
    public bool? HasMajority { get; init; }

    /// <summary>The node that describes it. It is not encoded, since the receiver knows the sender.</summary>
    public PicturedMember Author { get; init; }

    /// <summary>Equal for two pictures exactly if they show one cluster in one state, whichever node sees it.</summary>
    public ulong Id => ByteHash.Of(HealingCodec.EncodeState(this), HashSeed);

    /// <summary>The hosts and ports of its members, for an operator.</summary>
    public string Places => string.Join(
        ", ", Members.Select(static m => m.Address[(m.Address.IndexOf('@', StringComparison.Ordinal) + 1)..]));

    /// <summary>
    /// True if the two show one cluster: they share a live replica, or each has the other's author. Other shared
    /// members prove nothing, since both sides of a split may keep a dead one.
    /// </summary>
    public bool Overlaps(ClusterPicture other) =>
        Replicas.Any(other.Replicas.Contains) || (Members.Contains(other.Author) && other.Members.Contains(Author));
}

/// <summary>One member: its address as text, and which incarnation it is.</summary>
internal readonly record struct PicturedMember(string Address, int Uid);
