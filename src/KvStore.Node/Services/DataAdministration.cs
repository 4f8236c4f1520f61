using KvStore.Commands.Views.Shards;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.Messages;
using KvStore.Node.Shards;
using KvStore.Serving.Views;

namespace KvStore.Node.Services;

/// <summary>Answers KVDATA from the replica and the directory of its peers. Used on the store's turn.</summary>
internal sealed class DataAdministration(
    NodeSettings settings,
    NodeEndpoints endpoints,
    Replica replica,
    PeerDirectory peers) : IDataAdministration
{
    public string Gateway => endpoints.Gateway?.ToString() ?? "";

    public IReadOnlyList<DataNode> Nodes
    {
        get
        {
            var foreign = replica.Groups.IsActive
                ? replica.Groups.Nodes.Where(heartbeat => heartbeat.Group != replica.Groups.Name).ToList()
                : [];
            return
            [
                .. peers.DescribeMembers()
                    .Select(m => foreign.Find(node => node.Name == m.Name) is { } node ? View(m, node) : View(m))
                    .OrderBy(static n => n.Name, StringComparer.Ordinal),
            ];
        }
    }

    public IReadOnlyList<RepairView> Repairs => replica.Administration.Repairs;

    public IReadOnlyList<RegisteredView> Replicas => replica.Status.Replicas;

    public string? StartRepair() =>
        replica.Administration.Repair() > 0 ? null : "no other node is ready and reachable";

    public void Import(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, long expiresAtMs) =>
        replica.Writes.Set(name, value, expiresAtMs);

    public string? Forget(string name) => replica.Administration.Forget(name);

    public string? Keep()
    {
        if (replica.Persistence.Salvage.Question is null)
            return replica.Administration.KeepGeneration();
        replica.Persistence.Salvage.Accept();
        return null;
    }

    public string? PendingVoters => replica.Quorum.PendingVoters;

    public string? ChangeVoters(string? added, string? removed) => replica.Administration.ChangeVoters(added, removed);

    private DataNode View(ClusterMemberInfo member)
    {
        var isSelf = member.Name == settings.Replica.Name;
        var peer = replica.Status.Peers.FirstOrDefault(p => p.Name == member.Name);
        var isReady = isSelf ? replica.Ready : peer?.Ready ?? false;
        var state = !member.IsReachable ? "unreachable"
            : !isSelf && peer is null ? "unknown"
            : isReady ? "ready"
            : "loading";
        return new DataNode(member.Name, member.Address, isSelf ? Gateway : peer?.Gateway ?? "", state)
        {
            Group = isSelf || peer is not null ? replica.Groups.Name : "",
        };
    }

    // Members of other groups are not the replica's peers; their heartbeats describe them.
    private static DataNode View(ClusterMemberInfo member, NodeHeartbeat heartbeat) =>
        new(member.Name, member.Address, heartbeat.Gateway, new ShardNode(heartbeat, member.IsReachable).State)
        {
            Group = heartbeat.Group,
        };
}
