using KvStore.Core.Replication.Context;
using KvStore.Node;
using KvStore.Node.Disk;

namespace KvStore.Simulator.Plans;

/// <summary>The product's defaults, as a node reads them. A plan starts from these, and names what differs.</summary>
internal static class Shipped
{
    public static Config Reference { get; } = ConfigurationFactory.ParseString(NodeSettings.Reference);

    public static NodeSettings Node { get; } = NodeSettings.From(Reference);

    public static ReplicaSettings Replica => Node.Replica;

    /// <summary>The folder is that of a simulated disk.</summary>
    public static DurabilitySettings Durability { get; } = Node.Durability! with { Folder = "data" };
}
