using KvStore.Bench.Servers;

namespace KvStore.Bench.Loads;

/// <summary>A load that is sent to a cluster's leader, or to one of its followers.</summary>
internal sealed record RoleLoad(ILoad Load, bool ToLeader) : ILoad
{
    public string Name => ToLeader ? Load.Name : $"{Load.Name}, through a follower";

    public int Requests => Load.Requests;

    public ILoad WithRequests(int requests) => this with { Load = Load.WithRequests(requests) };

    public Task PrepareAsync(Server server) => Load.PrepareAsync(server);

    public async Task<LoadResult> RunAsync(Server server)
    {
        // These take writes only at the primary.
        if (server.IsRedisOrValkey)
            return await Load.RunAsync(server);
        var nodes = server.Replicas.Prepend(server).ToList();
        var leader = await AwaitLeaderAsync(nodes);
        var result = await Load.RunAsync(ToLeader ? leader : nodes.First(node => node != leader));
        return await FindLeaderAsync(nodes) == leader
            ? result
            : throw new InvalidOperationException($"the leader changed during {Name}: is the machine overloaded?");
    }

    public static async Task<Server> AwaitLeaderAsync(List<Server> nodes)
    {
        Server? leader = null;
        await Launcher.AwaitAsync("a node leads", async () => (leader = await FindLeaderAsync(nodes)) is not null);
        // A chosen leader does not move to the follower that is being measured.
        var name = await Resp.CallAsync(leader!.Port, "KVCLUSTER", "LEADER");
        await Resp.CallAsync(leader.Port, "KVCLUSTER", "LEADER", name.ToString());
        return leader;
    }

    private static async Task<Server?> FindLeaderAsync(List<Server> nodes)
    {
        foreach (var node in nodes)
        {
            if ((await Resp.InfoAsync(node.Port, "replication")).Contains("is_leader:1", StringComparison.Ordinal))
                return node;
        }
        return null;
    }
}
