using KvStore.Core.Replication;
using KvStore.Node.Disk;
using KvStore.Node.Forming;
using KvStore.Node.Log;
using KvStore.Node.Observation;
using KvStore.Node.Replication;
using KvStore.Node.Reporting;
using KvStore.Node.Services;
using KvStore.Node.Shards;

namespace KvStore.Node.Store;

/// <summary>Composes the parts that a <see cref="StoreActor"/> owns.</summary>
/// <param name="Shard">The replica, its log and its peers.</param>
/// <param name="Batches">Runs clients' commands on the shard.</param>
/// <param name="Cluster">The node's membership and the healing of splits.</param>
/// <param name="Services">Users, scripts, publish/subscribe and status.</param>
/// <param name="Busy">Keeps the peers from giving up on the store during a long turn.</param>
/// <param name="Scripts">Serves clients and peers during a long script.</param>
internal sealed record StoreParts(
    Shard Shard, BatchRunner Batches, ClusterServices Cluster, NodeServices Services, BusySignal Busy,
    LongScriptHost Scripts)
{
    /// <summary>A turn counts as hung when it exceeds the time limit of scripts by this much.</summary>
    private static readonly TimeSpan HungAfter = TimeSpan.FromSeconds(5);

    /// <summary>Creates the parts of the actor <paramref name="store"/>, on its turn.</summary>
    public static StoreParts Create(NodeEnvironment node, IActorRef store, ILoggingAdapter logger)
    {
        var link = new ClusterLink(node.Runtime, store);
        var replica = ReplicaOf(node, link.Cluster);
        var operatorLog = new OperatorLog(logger, replica, node.Time);
        var log = node is { Disk: null, Settings.SetAsideFolder: { } folder }
            ? NoLog.WithFolder(
                node.Settings.SetAsideDisk ?? new LazyDisk(folder), folder, replica, operatorLog.SetAside, store)
            : StoreDisk.Open(
                node.Disk, node.Settings.Durability, replica, operatorLog, node.Time, store,
                share => node.Endpoints.Recovered = share, node.Recovery, HasContacts(node, link.Cluster),
                node.Endpoints.ArchiveLink);
        var shard = new Shard(replica, log, link, operatorLog, store);
        shard.Peers.Seeds = ClusterAdministration.Seeds(node.Runtime.System);
        var cluster = new ClusterServices(node, link, shard, operatorLog, store, logger);
        var services = new NodeServices(node, shard, cluster, operatorLog, store);
        var batches = new BatchRunner(shard, services.Commands, services.Links, store);
        var busy = new BusySignal(
            shard.Peers, (log as StoreDisk)?.Log.Calls, node.Endpoints, node.Time,
            node.Settings.Scripts.TimeLimit + HungAfter);
        var scripts = services.Commands.LongScripts;
        var host = new LongScriptHost(scripts, batches.Dispatcher, node.Clients.Busy, shard.Peers, link, store);
        scripts.Host = host;
        return new(shard, batches, cluster, services, busy, host);
    }

    /// <summary>Creates a replica that does not know its cluster member yet.</summary>
    public static Replica CreateReplica(NodeSettings node, string group, NodeIdentity identity, TimeProvider time)
    {
        var (machineBytes, physicalBytes) = node.Replica.MachineMemoryBytes is > 0 and var bytes
            ? (bytes, bytes)
            : (MachineMemory.Bytes, MachineMemory.PhysicalBytes);
        var settings = node.Replica with
        {
            LongestBytes = (node.Limits.MaxKeyBytes, node.Limits.MaxValueBytes),
            Group = node.Replica.Group with { Name = group },
            HasSetAsideFolder = node.SetAsideFolder is not null,
            MachineMemoryBytes = machineBytes,
            CapacityBytes = node.Replica.CapacityBytes is > 0 and var capacity
                ? capacity
                : MachineMemory.Capacity(physicalBytes, node.Replica.BacklogBytes, node.Gateway?.BufferBytes ?? 0),
        };
        settings = settings with
        {
            LoadLimitBytes = MachineMemory.LoadLimit(physicalBytes, settings.BacklogBytes, settings.CapacityBytes),
        };
        var replica = new Replica(settings, identity.Incarnation, identity.HashSeed, member: "", identity.ReplicaId);
        Advance(replica, time, time.GetTimestamp());
        return replica;
    }

    /// <summary>Gives a replica the wall clock, and the monotonic clock's <paramref name="timestamp"/>.</summary>
    public static void Advance(Replica replica, TimeProvider time, long timestamp) => replica.Advance(
        time.GetUtcNow().ToUnixTimeMilliseconds(),
        time.GetElapsedTime(0, timestamp).Ticks / TimeSpan.TicksPerMillisecond);

    private static bool HasContacts(NodeEnvironment node, Cluster cluster) =>
        node.Settings.Discovery is not null
        || (node.Disk is FileDisk disk && File.Exists(disk.PathOf(MembersFile.Name)))
        || ClusterAdministration.Seeds(node.Runtime.System).Any(seed => !seed.Equals(cluster.SelfAddress));

    private static Replica ReplicaOf(NodeEnvironment node, Cluster cluster)
    {
        var replica = node.Recovery?.TakeReplica()
            ?? CreateReplica(node.Settings, GroupRoles.GroupOf(cluster.SelfRoles), node.Identity, node.Time);
        var seeds = ClusterAdministration.Seeds(node.Runtime.System);
        replica.Rename(PeerDirectory.Key(cluster.SelfUniqueAddress));
        // Discovery has no first seed, so only the default group makes the first slot map.
        replica.Administration.SetFounder(
            node.Settings.Discovery is null && (seeds.Count == 0 || seeds[0].Equals(cluster.SelfAddress)));
        return replica;
    }
}
