using KvStore.Core.Replication.Messages;

namespace KvStore.Node.Tests.Forming;

/// <summary>Heartbeats of nodes that are named by number.</summary>
internal static class Heartbeats
{
    public static NodeHeartbeat Of(int node, string group = SlotMap.SpareGroup, int registered = 0, string zone = "") =>
        new(new((ulong)node), 1, $"host{node}#{group}", $"n{node}", group) { Registered = registered, Zone = zone };

    public static NodeHeartbeat[] FullGroup(string group, int first) =>
        [.. Enumerable.Range(first, 3).Select(node => Of(node, group, registered: 3))];
}
