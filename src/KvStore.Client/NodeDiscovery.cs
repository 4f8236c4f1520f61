namespace KvStore.Client;

/// <summary>
/// Asks the cluster for its groups, and keeps a client for each. Every such client begins at its group's leader, or
/// without that preference at a random node, which spreads the clients of an application. Slots whose nodes cannot be
/// reached at their advertised addresses stay with the seed.
/// </summary>
/// <param name="seed">The client of the configured endpoints.</param>
/// <param name="router">Gets the routes.</param>
internal sealed class NodeDiscovery(KvClient seed, KeyRouter router)
{
    /// <summary>Outdated routes cost only a hop, because nodes forward.</summary>
    internal static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    /// <summary>After a refusal, as from Redis or for a user without the permission.</summary>
    private static readonly TimeSpan RefusedInterval = TimeSpan.FromMinutes(1);

    private readonly KvClientOptions _options = seed.Options;
    private readonly Random _random = new(Guid.NewGuid().GetHashCode());

    // Each client of a group, and when it was last part of the routes.
    private readonly Dictionary<KvClient, long> _clients = [];

    /// <summary>Keeps the routes up to date until it is stopped, and then closes the clients of the groups.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            while (true)
            {
                var pause = await RefreshAsync(stop).ConfigureAwait(false);
                await Task.Delay(pause, _options.Time, stop).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            // The client is being disposed of.
        }
        foreach (var client in _clients.Keys)
            await client.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Reads <c>KVCLUSTER SLOTS</c>. Each run is: first, last, then host, port and id of each node.</summary>
    public static List<(int First, int Count, AdvertisedNode[] Nodes)> ReadRuns(Reply reply) =>
    [
        .. reply.Items.Select(run => (KvCommands.Item(run, 0).Integer, KvCommands.Item(run, 1).Integer) switch
        {
            ( >= 0 and var first, < KeySlot.Count and var last) when first <= last && run.Items.Count > 2 =>
                ((int)first, (int)(last - first + 1), run.Items.Skip(2).Select(ReadNode).ToArray()),
            _ => throw new KvUnexpectedReplyException($"unexpected run of slots from the node: {run}"),
        }),
    ];

    private static AdvertisedNode ReadNode(Reply node) => new(
        new(KvCommands.Item(node, 0).ToString(), (int)KvCommands.Item(node, 1).Integer),
        KvCommands.Item(node, 2).ToString());

    private static bool Serves(KvClient client, AdvertisedNode[] nodes) => client.Endpoint is { } endpoint
        ? client.Options.Advertised.Intersect(nodes).Any(node => node.Endpoint == endpoint)
        : client.Options.Advertised.ToHashSet().SetEquals(nodes);

    /// <summary>Updates the routes, and returns the time until the next update.</summary>
    private async Task<TimeSpan> RefreshAsync(CancellationToken stop)
    {
        try
        {
            using var patience = new CancellationTokenSource(_options.ConnectTimeout, _options.Time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, stop);
            var asked = router.Routes.All.FirstOrDefault(client => client != seed && client.Endpoint is not null)
                ?? seed;
            var runs = await asked.SendHereAsync(["KVCLUSTER", "SLOTS"], ReadRuns, isRead: true, either.Token)
                .ConfigureAwait(false);
            var routes = await RoutesOfAsync(runs, asked.Address, stop).ConfigureAwait(false);
            if (await router.SwitchAsync(routes).ConfigureAwait(false))
                seed.InvalidateCursors();
            await CloseUnusedAsync().ConfigureAwait(false);
            return Interval;
        }
        catch (Exception error) when (error is KvException or OperationCanceledException or ObjectDisposedException)
        {
            return error is KvErrorException { Code: "ERR" or "NOPERM" } ? RefusedInterval : Interval;
        }
    }

    private async Task<SlotRoutes> RoutesOfAsync(
        List<(int First, int Count, AdvertisedNode[] Nodes)> runs, string? askedAddress, CancellationToken stop)
    {
        // The runs of one group have the same master.
        var groups = runs.GroupBy(static run => run.Nodes[0]).ToList();
        var clients = groups.ConvertAll(group =>
            Array.FindAll(group.First().Nodes, node => node.IsUsable(askedAddress)) is [_, ..] nodes
                ? FindOrOpen(nodes)
                : seed);
        var used = await Task.WhenAll(clients.Select(client => OrSeedAsync(client, stop))).ConfigureAwait(false);
        var bySlot = Enumerable.Repeat(seed, KeySlot.Count).ToArray();
        foreach (var (group, client) in groups.Zip(used))
        {
            foreach (var (first, count, _) in group)
                Array.Fill(bySlot, client, first, count);
        }
        var homes = Array.FindAll(used, client => client != seed);
        var home = homes.Contains(router.Routes.Home) ? router.Routes.Home
            : homes.Length > 0 ? homes[_random.Next(homes.Length)]
            : seed;
        return new SlotRoutes(bySlot, home);
    }

    private KvClient FindOrOpen(AdvertisedNode[] nodes)
    {
        var client = router.Routes.All.Concat(_clients.Keys).FirstOrDefault(c => c != seed && Serves(c, nodes));
        if (client is null)
        {
            var shuffled = nodes.ToArray();
            _random.Shuffle(shuffled.AsSpan(_options.SeeksLeader ? 1 : 0));
            client = new KvClient(_options.For(shuffled), seed);
        }
        _clients[client] = _options.Time.GetTimestamp();
        return client;
    }

    private async Task<KvClient> OrSeedAsync(KvClient client, CancellationToken stop)
    {
        if (client == seed || client.Endpoint is not null)
            return client;
        using var patience = new CancellationTokenSource(_options.ConnectTimeout, _options.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, stop);
        try
        {
            await client.SendHereAsync(["PING"], KvCommands.Whole, isRead: true, either.Token).ConfigureAwait(false);
            return client;
        }
        catch (Exception error) when (error is KvException or OperationCanceledException)
        {
            stop.ThrowIfCancellationRequested();
            return seed;
        }
    }

    // Not at once, because commands may still wait there for a node.
    private async Task CloseUnusedAsync()
    {
        var grace = _options.FailOverTimeout + _options.ReplyTimeout;
        foreach (var (client, usedAt) in _clients.ToList())
        {
            if (_options.Time.GetElapsedTime(usedAt) > grace && !router.Routes.All.Contains(client))
            {
                _clients.Remove(client);
                await client.DisposeAsync().ConfigureAwait(false);
            }
        }
    }
}
