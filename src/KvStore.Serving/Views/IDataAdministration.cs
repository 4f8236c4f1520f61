using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.Messages;

namespace KvStore.Serving.Views;

/// <summary>One member as <c>KVDATA NODES</c> lists it.</summary>
/// <param name="Name">The node's configured name; empty while it is not known.</param>
/// <param name="Address">Where the other nodes reach it, <c>host:port</c>.</param>
/// <param name="Gateway">Where clients reach it, <c>host:port</c>; empty where they do not, or while it is not
/// known.</param>
/// <param name="State"><c>ready</c>, <c>loading</c>, <c>unreachable</c>, or <c>unknown</c> before its first status
/// came.</param>
public sealed record DataNode(string Name, string Address, string Gateway, string State)
{
    /// <summary>Its group; empty while that is not known.</summary>
    public string Group { get; init; } = "";
}

/// <summary>
/// The data of the cluster, for those who look after it. Called on the store's turn only. A request answers null when
/// it was taken, and otherwise the reason why not, in a sentence that repeats the client's bytes as Latin-1.
/// </summary>
public interface IDataAdministration
{
    /// <summary>Where clients reach this node, <c>host:port</c>; empty where they do not.</summary>
    string Gateway { get; }

    /// <summary>Every member of the cluster, this node included, ordered by name.</summary>
    IReadOnlyList<DataNode> Nodes { get; }

    /// <summary>
    /// The exchange with each peer that <see cref="StartRepair"/> began last, or that began by itself since; empty
    /// before the first.
    /// </summary>
    IReadOnlyList<RepairView> Repairs { get; }

    /// <summary>The replicas that deletions are kept for, and those that were forgotten, ordered by name.</summary>
    IReadOnlyList<RegisteredView> Replicas { get; }

    /// <inheritdoc cref="Core.Replication.Consensus.Quorum.PendingVoters"/>
    string? PendingVoters { get; }

    /// <summary>Compares the data with every peer's, and exchanges what differs.</summary>
    string? StartRepair();

    /// <summary>Writes an entry of a backup, under a new version.</summary>
    /// <param name="name">Its storage key.</param>
    /// <param name="value">The value.</param>
    /// <param name="expiresAtMs">Unix milliseconds from which it reads as absent; 0 for never.</param>
    void Import(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, long expiresAtMs);

    /// <summary>Stops keeping deletions for a replica that does not come back.</summary>
    string? Forget(string name);

    /// <inheritdoc cref="Core.Replication.Operations.Administration.KeepGeneration"/>
    string? Keep();

    /// <inheritdoc cref="Core.Replication.Operations.Administration.ChangeVoters"/>
    string? ChangeVoters(string? added, string? removed);
}
