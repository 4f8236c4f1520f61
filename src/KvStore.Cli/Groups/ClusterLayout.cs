using System.Text;
using KvStore.Backup;
using KvStore.Cli.Arguments;
using KvStore.Client;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Groups;

/// <summary>The groups of a cluster, from one node's answer to <c>KVSHARDS STATUS</c>.</summary>
internal sealed class ClusterLayout
{
    private readonly IReadOnlyList<Reply> _divided;

    private ClusterLayout(Reply status, Endpoint asked, string askedAddress)
    {
        var self = status.Text("id");
        Groups = [.. status.Field("groups").Items.Select(group => NodeGroup.Read(group, self, asked, askedAddress))];
        IsRebalancing = status.Field("rebalance").Number("running") != 0;
        _divided = status.Field("divided").Items;
        Pins = new(status.Field("pins").Items.Select(static (pin, at) => new Pin(
            at + 1, (int)pin.Number("database"), Encoding.Latin1.GetString(pin.Field("prefix").Bytes.Span),
            pin.Text("group"))));
    }

    public IReadOnlyList<NodeGroup> Groups { get; }

    public IEnumerable<GroupNode> Nodes => Groups.SelectMany(static group => group.Nodes);

    public bool IsRebalancing { get; }

    /// <summary>The pins, with numbers of this table's own.</summary>
    public PinTable Pins { get; }

    /// <summary>The groups that own keys.</summary>
    public IEnumerable<NodeGroup> Owners => Groups.Where(
        g => Enumerable.Range(0, RangeSet.Ranges).SelectMany(PartsOf).Any(part => part.Group == g.Name));

    /// <summary>The groups that have slots or nodes.</summary>
    public IEnumerable<NodeGroup> InUse => Groups.Where(g => g.Nodes.Count > 0 || Owners.Contains(g));

    /// <summary>Asks a node. Null if it is in the only group.</summary>
    /// <exception cref="RefusedException">There are several groups, and the user may not list them.</exception>
    public static async Task<ClusterLayout?> AskIfSeveralAsync(NodeConnection connection, Endpoint asked)
    {
        var status = await connection.SendAsync("KVSHARDS", "STATUS");
        if (!status.IsError)
        {
            var isSingle = status.Field("groups").Items is [var only] && only.Text("name") == status.Text("group");
            return isSingle ? null : new(status, asked, connection.Address);
        }
        // A user without KVSHARDS can go on with one group, but must not take one of several for the whole.
        var isPartial = status.ToString().StartsWith("NOPERM", StringComparison.Ordinal)
            && (await connection.SendAsync("KVDATA", "DIGEST")).Find("group") is not null;
        return isPartial ? throw new RefusedException(status) : null;
    }

    /// <summary>Asks the node of a command line, even if there is only one group.</summary>
    public static async Task<ClusterLayout> AskAsync(CommandLine line)
    {
        using var asked = await NodeConnection.OpenAsync(line.Endpoint!, line.Timeout);
        return new(await asked.AskAsync("KVSHARDS", "STATUS"), line.Endpoint!, asked.Address);
    }

    /// <summary>The parts that together have all keys of a range.</summary>
    public IEnumerable<RangePart> PartsOf(int range)
    {
        if (_divided.FirstOrDefault(entry => entry.Number("range") == range) is { } divided)
            return divided.Field("groups").Items.Select(g => new RangePart(range, $"{g}", divided.Number("division")));
        var owner = Groups.FirstOrDefault(g => g.Ranges.Contains(range))
            ?? throw new NoConnectionException($"the node's slot map has no owner for slots {RangeSet.Of(range)}");
        return [new(range, owner.Name, Division: 0)];
    }
}
