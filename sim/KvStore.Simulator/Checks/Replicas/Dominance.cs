using KvStore.Core.Replication;
using KvStore.Core.Versioning;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;

namespace KvStore.Simulator.Checks.Replicas;

/// <summary>
/// Whether a replica has what was written under a version, or something newer in its place. A key that is absent was
/// deleted, or has expired, by one that is collected.
/// </summary>
internal static class Dominance
{
    public static bool Holds(RunView view, Replica replica, string name, VersionStamp version)
    {
        if (version <= Covering.FloorOf(replica, name))
            return true;
        var key = view.Keys.Of(name);
        if (NodeInspection.KeyspaceOf(replica).TryGet(key.Bytes, out var entry)
            && (entry.Version >= version || entry.WrittenClock == entry.Version.Clock))
            return entry.Version >= version;
        return key.MayBeForgotten(version, replica.Status.CollectedClock, view.LatestClockMs);
    }
}
