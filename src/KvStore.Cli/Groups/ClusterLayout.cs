using KvStore.Cli.Arguments;
using KvStore.Cli.Connections;
using KvStore.Cli.Errors;
using KvStore.Client;
using KvStore.Core.Slots;

namespace KvStore.Cli.Groups;

/// <summary>The groups of a cluster, from one node's answer to <c>KVSHARDS STATUS</c>.</summary>
internal sealed class ClusterLayout
{
    private ClusterLayout(Reply status, Endpoint asked, string askedAddress)
    {
        var self = status.Text("id");
        Groups = [.. status.Field("groups").Items.Select(group => NodeGroup.Read(group, self, asked, askedAddress))];
        IsRebalancing = status.Field("rebalance").Number("running") != 0;
    }

    public IReadOnlyList<NodeGroup> Groups { get; }

    public bool IsRebalancing { get; }

    /// <summary>The groups that have slots or nodes.</summary>
    public IEnumerable<NodeGroup> InUse => Groups.Where(static g => !g.Ranges.IsEmpty || g.Nodes.Count > 0);

    /// <summary>Asks a node, which is reached at <paramref name="asked"/>.</summary>
    /// <exception cref="RefusedException">The node refuses.</exception>
    public static async Task<ClusterLayout> AskAsync(NodeConnection connection, Endpoint asked) =>
        new(await connection.AskAsync("KVSHARDS", "STATUS"), asked, connection.Address);

    /// <summary>As <see cref="AskAsync"/>, but null if the node is in the only group, as in earlier releases.</summary>
    /// <exception cref="RefusedException">There are several groups, and the user may not list them.</exception>
    public static async Task<ClusterLayout?> AskIfSeveralAsync(NodeConnection connection, Endpoint asked)
    {
        var status = await connection.SendAsync("KVSHARDS", "STATUS");
        if (!status.IsError)
        {
            var isSingle = status.Field("groups").Items is [var only] && only.Text("name") == status.Text("group");
            return isSingle ? null : new(status, asked, connection.Address);
        }
        // A user whose rules predate KVSHARDS can go on with one group, but must not take one of several for the whole.
        var isPartial = status.ToString().StartsWith("NOPERM", StringComparison.Ordinal)
            && (await connection.SendAsync("KVDATA", "DIGEST")).Find("group") is not null;
        return isPartial ? throw new RefusedException(status) : null;
    }

    /// <summary>The group that owns a range.</summary>
    public NodeGroup OwnerOf(int range) => Groups.FirstOrDefault(g => g.Ranges.Contains(range))
        ?? throw new NoConnectionException($"the node's slot map has no owner for slots {RangeSet.Of(range)}");
}
