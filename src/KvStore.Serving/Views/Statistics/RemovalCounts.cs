using System.Runtime.InteropServices;
using KvStore.Core.Replication;

namespace KvStore.Serving.Views.Statistics;

/// <summary>Counts of expiry and eviction. Their sources only grow, so CONFIG RESETSTAT keeps a baseline.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct RemovalCounts(
    long ExpiredKeys, long ExpiredFields, long EvictedKeys, long EvictedScripts)
{
    public static RemovalCounts Of(Replica replica, IScripts scripts)
    {
        var (keys, fields) = replica.Data.Live.Expired;
        return new(keys, fields, replica.Status.Counters.Evicted, scripts.Evicted);
    }
}
