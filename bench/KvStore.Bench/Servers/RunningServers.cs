namespace KvStore.Bench.Servers;

/// <summary>Servers that run at the same time, and are stopped together.</summary>
internal sealed class RunningServers : IAsyncDisposable
{
    private readonly List<Server> _servers = [];

    public Server Add(Server server)
    {
        _servers.Add(server);
        return server;
    }

    /// <summary>Starts one server for each contender, and returns them in that order.</summary>
    public async Task<List<Server>> StartAsync(Launcher launcher, IEnumerable<Contender> contenders)
    {
        var started = new List<Server>();
        foreach (var contender in contenders)
            started.Add(Add(await contender.StartAsync(launcher)));
        return started;
    }

    /// <summary>Kills one server, and leaves its folder.</summary>
    public async Task StopAsync(Server server)
    {
        _servers.Remove(server);
        await server.DisposeAsync();
    }

    /// <summary>Kills a server, and starts it again from its folder.</summary>
    public async Task<Server> RestartAsync(Server server)
    {
        await StopAsync(server);
        return Add(await server.RestartAsync!());
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers)
            await server.DisposeAsync();
    }
}
