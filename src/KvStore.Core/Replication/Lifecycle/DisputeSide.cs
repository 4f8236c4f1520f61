using System.Globalization;

namespace KvStore.Core.Replication.Lifecycle;

/// <summary>One node of a dispute.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Gateway">Its address for clients; empty for none.</param>
/// <param name="Entries">The size of its keyspace.</param>
/// <param name="Commits">The number of its last committed mutation.</param>
/// <param name="Votes">Whether it is a voter.</param>
internal sealed record DisputeNode(string Name, string Gateway, long Entries, long Commits, bool Votes);

/// <summary>The nodes that share one history, described so that an operator can choose.</summary>
/// <param name="nodes">At least one.</param>
/// <param name="foundedMs">When their database was founded; 0 to leave that out.</param>
internal sealed class DisputeSide(IEnumerable<DisputeNode> nodes, long foundedMs)
{
    private readonly DisputeNode[] _nodes = [.. nodes.OrderBy(static node => node.Name, StringComparer.Ordinal)];

    public string[] Names => [.. _nodes.Select(static node => node.Name)];

    public int Voters => _nodes.Count(static node => node.Votes);

    private string Label => string.Join(", ", Names);

    private string Contents => string.Create(
        CultureInfo.InvariantCulture,
        $"{Label} with {_nodes.Max(static n => n.Entries)} entries at commit {_nodes.Max(static n => n.Commits)}")
        + Founded;

    private string Founded => foundedMs > 0 && foundedMs < DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
        ? $" (founded {DateTimeOffset.FromUnixTimeMilliseconds(foundedMs):u})"
        : "";

    private string Choice => $"to keep the data of {Label}, run kv keep "
        + (Array.Find(_nodes, static n => n.Gateway.Length > 0) is { } node ? $"--at {node.Gateway}" : "there");

    /// <summary>Describes the dispute in the same words on both sides, so that the doctor prints it once.</summary>
    public RivalDatabase Against(DisputeSide other, string problem, bool isOtherPreferred)
    {
        var (first, second) = string.CompareOrdinal(Label, other.Label) < 0 ? (this, other) : (other, this);
        return new(other.Names, isOtherPreferred)
        {
            Text = $"{problem}: {first.Contents}, and {second.Contents}",
            Remedy = $"{first.Choice}; {second.Choice}; the other side's data is then set aside",
        };
    }
}
