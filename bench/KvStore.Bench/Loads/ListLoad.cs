using KvStore.Bench.Servers;

namespace KvStore.Bench.Loads;

/// <summary>redis-benchmark's LPUSH on an empty list, or its RPOP on a list with an element for each request.</summary>
internal sealed record ListLoad(RedisLoad Load) : ILoad
{
    public string Name => Load.Name;

    public int Requests => Load.Requests;

    public ILoad WithRequests(int requests) => new ListLoad(Load with { Requests = requests });

    public async Task PrepareAsync(Server server)
    {
        await Resp.CallAsync(server.Port, "DEL", "mylist");
        if (Load.Command == "rpop")
            await (Load with { Command = "lpush", Pipeline = 64 }).RunAsync(server);
        await server.AwaitIdleAsync();
    }

    public Task<LoadResult> RunAsync(Server server) => Load.RunAsync(server);
}
