using System.Globalization;
using KvStore.Cli.Arguments;
using KvStore.Client;
using KvStore.Core.Slots;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Groups;

/// <summary>A group of a <see cref="ClusterLayout"/>, and how to reach it.</summary>
internal sealed record NodeGroup(string Name, RangeSet Ranges, string Leader, IReadOnlyList<GroupNode> Nodes)
{
    /// <summary>Reads a group. The node that was asked is reached as it just was, perhaps through a tunnel.</summary>
    public static NodeGroup Read(Reply fields, string askedId, Endpoint asked, string askedAddress) => new(
        fields.Text("name"),
        ParseRanges(fields.Text("ranges")),
        fields.Text("leader"),
        [
            .. from node in fields.Field("nodes").Items
               let isAsked = node.Text("id") == askedId
               let gateway = isAsked ? asked.ToString() : GroupNode.GatewayOf(node)
               select new GroupNode(
                   node.Text("name"), node.Text("id"), node.Text("state"), gateway, isAsked, askedAddress),
        ]);

    /// <summary>Connects to a node, preferably a ready one: the one that was asked, or else the leader.</summary>
    /// <exception cref="NoConnectionException">None answers.</exception>
    public async Task<NodeConnection> ConnectAsync(CommandLine line)
    {
        var problem = "none of its nodes is reachable";
        var candidates = Nodes.Where(static n => n.State != "unreachable" && n.Gateway.Length > 0)
            .OrderByDescending(n => (n.State == "ready", n.IsAsked, n.Name == Leader));
        foreach (var node in candidates)
        {
            try
            {
                return await node.ConnectAsync(line.Access, line.Timeout);
            }
            catch (NoConnectionException error)
            {
                problem = error.Message;
            }
        }
        throw new NoConnectionException($"no connection to group {Name}: {problem}");
    }

    private static RangeSet ParseRanges(string text)
    {
        var ranges = RangeSet.None;
        foreach (var run in text.Split(',', StringSplitOptions.RemoveEmptyEntries))
        {
            if (run.Split('-') is not [var from, var to]
                || !ushort.TryParse(from, CultureInfo.InvariantCulture, out var first)
                || !ushort.TryParse(to, CultureInfo.InvariantCulture, out var last))
                throw new NoConnectionException($"invalid reply from the node: '{run}' is not a range of slots");
            for (int slot = first; slot <= last; slot += RangeSet.SlotsPerRange)
                ranges = ranges.With(RangeSet.OfSlot(slot));
        }
        return ranges;
    }
}
