using KvStore.Core;

namespace KvStore.Simulator.Cluster;

/// <summary>Tells the checks what the simulated operator does, so that they need not ask a node.</summary>
internal sealed class OperatorActions
{
    /// <summary>Called with the machine at which it runs <c>kv keep</c>.</summary>
    public Action<Machine> Kept { get; set; } = static _ => { };

    /// <summary>Called with each replica that it gives up by <c>kv forget</c>.</summary>
    public Action<ReplicaId> Forgot { get; set; } = static _ => { };

    /// <summary>The processes that it has told to serve a part, and what each had said is missing.</summary>
    public Dictionary<NodeProcess, string> AcceptedParts { get; } = [];

    /// <summary>The machine whose data it keeps if that one asks; null to follow the nodes' advice.</summary>
    public Machine? Favourite { get; set; }

    /// <summary>The procedure that it is in; null for none.</summary>
    public string? Unfinished { get; set; }

    /// <summary>True once it has started nodes that can commit without the earlier commits.</summary>
    public bool HasSplitHistory { get; set; }
}
