using System.Text;
using KvStore.Commands.Values;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Serving.Messaging;

/// <summary>
/// Publishes Redis Sentinel's events to this node's clients. Used on the store's turn.
/// <code>
/// +switch-master                       name old-host old-port host port
/// +sdown, -sdown                       "master" name host port
/// +sdown, -sdown, +slave, +sentinel    "slave" or "sentinel", id host port "@" name master-host master-port
/// </code>
/// </summary>
public sealed class SentinelEvents(SentinelView view, Subscriptions subscriptions)
{
    private static readonly byte[] Switch = [.. "+switch-master"u8];
    private static readonly byte[] Down = [.. "+sdown"u8];
    private static readonly byte[] Up = [.. "-sdown"u8];
    private static readonly byte[] NewReplica = [.. "+slave"u8];
    private static readonly byte[] NewSentinel = [.. "+sentinel"u8];
    private static readonly byte[][] Channels = [Switch, Down, Up, NewReplica, NewSentinel];

    private SentinelGroup? _published;

    // Only a Sentinel client names this channel, so it is served on the gateway's port too.
    private bool HasGatewaySubscribers => subscriptions.CountLocalSubscribers(SubscriptionKind.Channel, Switch) > 0;

    /// <summary>Call it about ten times a second.</summary>
    public void Tick()
    {
        if (!view.IsEnabled && !HasGatewaySubscribers)
        {
            _published = null;
            return;
        }
        if (view.Observe() is not { Master: { } master } group)
            return;
        if (_published is { Master: { } former } before)
        {
            PublishStates(before, group, former);
            if (master.Address != former.Address)
                PublishSwitch(former, master, group);
        }
        _published = group;
    }

    /// <summary>Whether a subscription would receive one of these events.</summary>
    internal static bool Matches(SubscriptionKind kind, ReadOnlySpan<byte> name)
    {
        foreach (var channel in kind == SubscriptionKind.ShardChannel ? [] : Channels)
        {
            if (kind == SubscriptionKind.Pattern ? GlobPattern.IsMatch(name, channel) : name.SequenceEqual(channel))
                return true;
        }
        return false;
    }

    private static string At(TopologyNode node, int shift) => $"{node.Host} {node.Port + shift}";

    private void PublishStates(SentinelGroup before, SentinelGroup group, TopologyNode master)
    {
        foreach (var node in group.Nodes.UnionBy(before.Nodes, static node => node.Address))
        {
            var known = before.Nodes.FirstOrDefault(other => other.Address == node.Address);
            var isOnline = group.Nodes.Any(other => other.Address == node.Address && other.IsOnline);
            if (known?.IsOnline == isOnline)
                continue;
            var change = isOnline ? Up : Down;
            if (node.Address == master.Address)
                subscriptions.DeliverEvent(change, to => $"master {view.MasterName} {At(node, to.PortShift)}");
            else
                PublishReplica(known is null ? NewReplica : change, node, master);
            subscriptions.DeliverEvent(
                known is null ? NewSentinel : change,
                to => $"sentinel {node.Id} {At(node, to.PortShift + to.SentinelOffset)} {Under(master, to)}");
        }
    }

    private void PublishSwitch(TopologyNode former, TopologyNode master, SentinelGroup group)
    {
        subscriptions.DeliverEvent(Switch, to => Describe(to.PortShift));
        if (HasGatewaySubscribers)
            subscriptions.Deliver(isSharded: false, Switch, Encoding.UTF8.GetBytes(Describe(shift: 0)));
        foreach (var node in group.Replicas)
            PublishReplica(NewReplica, node, master);

        string Describe(int shift) => $"{view.MasterName} {At(former, shift)} {At(master, shift)}";
    }

    private void PublishReplica(byte[] channel, TopologyNode node, TopologyNode master) => subscriptions.DeliverEvent(
        channel, to => $"slave {node.Host}:{node.Port + to.PortShift} {At(node, to.PortShift)} {Under(master, to)}");

    private string Under(TopologyNode master, ClientSession to) => $"@ {view.MasterName} {At(master, to.PortShift)}";
}
