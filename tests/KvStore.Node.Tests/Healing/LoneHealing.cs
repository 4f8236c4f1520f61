using KvStore.Core.Replication;
using KvStore.Engine.Seam;
using KvStore.Node.Forming;
using KvStore.Node.Healing;

namespace KvStore.Node.Tests.Healing;

/// <summary>The healing of a node without seeds and without a store.</summary>
internal static class LoneHealing
{
    public static SplitHealing Of(INodeRuntime runtime, Replica replica)
    {
        var (cluster, log) = (runtime.Membership.Cluster, runtime.System.Log);
        var contacts = new ContactList(cluster.SelfAddress, seeds: [], replica, file: null);
        var finder = new ClusterFinder(contacts, () => cluster, runtime.Outside, replica, log);
        return new SplitHealing(() => cluster, finder, runtime.Outside, replica, new NodeEndpoints(), log);
    }
}
