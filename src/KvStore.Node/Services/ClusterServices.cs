using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Sharding;
using KvStore.Engine;
using KvStore.Node.Disk;
using KvStore.Node.Forming;
using KvStore.Node.Healing;
using KvStore.Node.Replication;
using KvStore.Node.Reporting;
using KvStore.Node.Shards;

namespace KvStore.Node.Services;

/// <summary>
/// The node's place in the cluster: membership events, the search for a cluster to join, the healing of splits and the
/// operator's commands. Used on the store's turn.
/// </summary>
internal sealed class ClusterServices
{
    private readonly NodeEnvironment _node;
    private readonly OperatorLog _log;
    private readonly IActorRef _store;
    private readonly ClusterFinder _finder;
    private readonly Groups _groups;
    private readonly SpareService? _spare;
    private readonly GroupDowning? _downing;
    private readonly MemberReport _members;
    private readonly Retirement _retirement;
    private readonly long _startedAt;

    public ClusterServices(
        NodeEnvironment node, ClusterLink link, Shard shard, OperatorLog log, IActorRef store, ILoggingAdapter logger)
    {
        (_node, Link, _log, _store) = (node, link, log, store);
        _startedAt = node.Time.GetTimestamp();
        var (line, replica) = (node.Runtime.Outside, shard.Replica);
        var contacts = ContactsOf(node, link.Cluster.SelfAddress, replica);
        _finder = new(contacts, () => link.Cluster, line, replica, logger);
        Healing = new SplitHealing(() => link.Cluster, _finder, line, replica, node.Endpoints, logger);
        _groups = shard.Replica.Groups;
        var settings = shard.Replica.Administration.Settings;
        if (settings.Group is { IsSpare: true, ReplicationFactor: > 0 and var factor })
            _spare = new(factor, settings.WaitsForMajority, _groups, shard.Peers, node.Endpoints.Placed, logger);
        _retirement = new(node, shard, logger);
        _members = new MemberReport(node.Runtime, shard.Replica);
        // Without the line, two sides that both survive would never find each other again.
        if (node.Runtime.Outside.IsOpen && !node.Runtime.HasDowningRule)
            _downing = GroupDowning.Create(node.Runtime.System.Settings.Config, logger);
        Administration = new ClusterAdministration(() => link.Cluster, Events, Healing, _members, shard.Peers.NameOf)
        {
            AwaitsJoin = contacts.AwaitsJoin,
        };
    }

    public ClusterLink Link { get; }

    public ClusterEventLog Events { get; } = new();

    public SplitHealing Healing { get; }

    public ClusterAdministration Administration { get; }

    /// <summary>The time since the start, on a clock that is never set back.</summary>
    public long ElapsedMs => (long)_node.Time.GetElapsedTime(_startedAt).TotalMilliseconds;

    public void Start()
    {
        _finder.Start();
        _node.Runtime.Outside.Listen(_store);
    }

    public void Stop() => Link.Cluster.Unsubscribe(_store);

    /// <summary>Has the events of the current membership sent to the store.</summary>
    public void SubscribeToMembers() => Link.Cluster.Subscribe(
        _store,
        ClusterEvent.InitialStateAsEvents,
        typeof(ClusterEvent.IMemberEvent),
        typeof(ClusterEvent.IReachabilityEvent));

    public void Tick()
    {
        _retirement.Tick();
        if (_retirement.IsDone)
            return;
        Healing.Tick(ElapsedMs);
        _finder.Tick(ElapsedMs);
        _spare?.Tick(ElapsedMs);
        _members.Tick(ElapsedMs);
        if (_groups.IsActive)
            _downing?.Tick(Link.Cluster, _groups.Map, ElapsedMs);
    }

    /// <summary>Handles a message from another cluster; false for any other.</summary>
    public bool Receive(object message) => _retirement.IsDone || Healing.Receive(message, ElapsedMs);

    /// <summary>Records a membership event for operators.</summary>
    public void Record(ClusterEvent.IClusterDomainEvent change)
    {
        var nowMs = _node.Time.GetUtcNow().ToUnixTimeMilliseconds();
        switch (change)
        {
            case ClusterEvent.IMemberEvent member:
                Events.Add(member, nowMs);
                if (member.Member.Status is MemberStatus.Leaving or MemberStatus.Exiting)
                    Healing.OnLeaving(member.Member.UniqueAddress);
                if (member is ClusterEvent.MemberUp)
                    _log.Up(member.Member);
                else if (member is ClusterEvent.MemberRemoved)
                    _log.Removed(member.Member);
                break;
            case ClusterEvent.UnreachableMember member:
                _log.Unreachable(member.Member);
                Events.AddReachability(member.Member, isReachable: false, nowMs);
                break;
            case ClusterEvent.ReachableMember member:
                _log.Reachable(member.Member);
                Events.AddReachability(member.Member, isReachable: true, nowMs);
                break;
            default:
                break;
        }
    }

    private static ContactList ContactsOf(NodeEnvironment node, Address self, Replica replica)
    {
        var (seeds, discovery) = (ClusterAdministration.Seeds(node.Runtime.System), node.Settings.Discovery);
        var kept = PlacedSeeds.Configured(node.Runtime.System.Settings.Config, seeds);
        var keepsFile = kept.Length > 0 && replica.Groups.Name != SlotMap.SpareGroup && node.Runtime.Outside.IsOpen;
        return new(self, seeds, replica, keepsFile && node.Disk is FileDisk disk ? new(disk, self, kept) : null)
        {
            Discovery = discovery,
            Founders = node.Settings.Replica.WaitsForSeeds ? [.. kept.Except([self])] : [],
            Lookup = discovery is null ? null : ActorEngine.Discover(node.Runtime.System, discovery.Name, self),
        };
    }
}
