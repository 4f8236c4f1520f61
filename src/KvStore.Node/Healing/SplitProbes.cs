using KvStore.Core.Replication;
using KvStore.Core.Replication.Membership;
using KvStore.Engine.Seam;
using KvStore.Node.Shards;

namespace KvStore.Node.Healing;

/// <summary>Asks the addresses at which another cluster may be.</summary>
internal sealed class SplitProbes(
    Func<Cluster> current, IClusterFinder finder, IOutsideLine line, Replica replica, SplitWatch watch, OwnSide own)
{
    /// <summary>
    /// Addresses asked in one round; where there are more, they take turns. One that answers says where all of its
    /// cluster are, and each node asks.
    /// </summary>
    private const int MaxProbes = 16;

    private int _nextTarget;

    // No address is asked while all replicas are live: none can be elsewhere then. A forgotten one may be, and may have
    // forgotten these. So may a whole other group. Discovered nodes are always asked, since they may not see this one.
    // So is a cluster that was heard, or its warning would end, and an operator could not merge the two.
    public void Send(ClusterPicture mine)
    {
        var isNobodyMissing =
            replica.Administration.AwaitedMajority is null
                && !replica.Persistence.NeedsDonor
                && !replica.Groups.IsActive
                && mine.IsSettled
                && watch.Others.Count == 0
                && replica.Status.Replicas.All(static r => r.State == ReplicaState.Live);
        if (mine.Members.Count == 0 || (isNobodyMissing && !finder.UsesDiscovery))
            return;
        Address[] targets = [.. (isNobodyMissing ? [] : line.RemovedAddresses)
            .Concat(finder.Contacts)
            .Concat(own.AddressesOf(
                watch.Others.SelectMany(static o => o.Picture.Members).Select(static m => m.Address)))
            .Distinct()
            .Where(address => !mine.Members.Any(m => m.Address == address.ToString()))
            .Concat(SilentMembers())];
        var count = Math.Min(targets.Length, MaxProbes);
        for (var i = 0; i < count; i++)
            line.Tell(targets[(_nextTarget + i) % targets.Length], new Sighting(mine, IsAnswer: false));
        _nextTarget = targets.Length == 0 ? 0 : (_nextTarget + count) % targets.Length;
    }

    // Such a member may have lost its Welcome, or a new process at its address may be in another cluster.
    private IEnumerable<Address> SilentMembers()
    {
        var heard = Majorities.LiveNodes(replica).Select(static n => n.Member)
            .Append(PeerDirectory.Key(current().SelfUniqueAddress))
            .ToHashSet(StringComparer.Ordinal);
        return current().State.Members
            .Where(m => !heard.Contains(PeerDirectory.Key(m.UniqueAddress)))
            .Select(static m => m.Address);
    }
}
