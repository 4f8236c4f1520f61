using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;

namespace KvStore.Node.Healing;

/// <summary>Estimates where the voters are, to decide which nodes move. No commit depends on it.</summary>
internal static class Majorities
{
    /// <summary>The number of voters in the replica's group.</summary>
    public static int VotersOf(Replica replica) =>
        Math.Max(replica.Administration.LeastVoters, replica.Status.Registry.VotingNodes);

    /// <summary>Whether the replica hears most voters of its own group.</summary>
    public static bool HasOwn(Replica replica) => new Voters(VotersOf(replica)).IsMajority(
        replica.Status.Registry.Current.Count(e => Votes(replica.Status.Registry, e) && IsPresent(replica, e)));

    /// <summary>Whether a replica has a vote, or one is reserved for its name.</summary>
    public static bool Votes(ReplicaRegistry registry, RegisteredReplica entry) =>
        entry is { Votes: true, Forgotten: false } || registry.ReservedVotes.Any(e => e.Name == entry.Name);

    /// <summary>Whether it hears most voters of any group. Absent nodes of other groups count as voters.</summary>
    public static bool HasAny(Replica replica) => HasOwn(replica) || LiveNodes(replica)
        .Where(n => n.Group != replica.Groups.Name)
        .GroupBy(static n => n.Group, StringComparer.Ordinal)
        .Any(static g => g.Count(static n => n.Is(NodeTraits.Voter))
            > Math.Max(0, g.Max(static n => n.Registered) - g.Count()));

    /// <summary>The nodes of all groups that were heard within the leader timeout, this one included.</summary>
    public static IEnumerable<NodeHeartbeat> LiveNodes(Replica replica) => replica.Groups.Present;

    public static bool IsPresent(Replica replica, RegisteredReplica entry) =>
        entry.ReplicaId == replica.Status.ReplicaId || replica.Health.IsPresent(entry.Incarnation);
}
