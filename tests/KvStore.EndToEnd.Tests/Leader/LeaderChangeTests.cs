using System.Net;
using System.Net.Sockets;
using KvStore.EndToEnd.Tests.Processes;
using Xunit.Abstractions;

namespace KvStore.EndToEnd.Tests.Leader;

/// <summary>
/// The leader changes while clients increment a counter through all three nodes. The output says how long they waited.
/// </summary>
[Trait("Category", "Slow")]
public sealed class LeaderChangeTests(ITestOutputHelper output) : IAsyncLifetime
{
    private ClusterUnderTest _cluster = null!;
    private CounterLoad _load = null!;

    private IReadOnlyList<NodeUnderTest> Nodes => _cluster.Nodes;

    public async Task InitializeAsync()
    {
        _cluster = await ClusterUnderTest.StartAsync(3);
        _load = new CounterLoad(output, Logs);
    }

    public Task DisposeAsync() => _cluster.DisposeAsync().AsTask();

    [Fact]
    public async Task When_the_leader_is_killed_only_commands_in_flight_fail_and_it_returns_as_a_follower()
    {
        var killed = await StartLoadAsync();

        await killed.KillAsync();
        await _load.FinishAsync();

        CounterLoad.ShouldHaveLostAtMostOneReply(_load.Clients.Where(c => c.Node != killed.Name));
        var successor = await _cluster.UntilOneLeaderAsync(except: killed);
        var counter = await CounterAsync(successor);
        _load.ShouldExplain(counter, killed.Name);
        await _cluster.RestartAsync(killed);
        await _cluster.WaitUntilReadyAsync();
        (await _cluster.UntilOneLeaderAsync()).Name.ShouldBe(successor.Name);
        (await ConvergedCounterAsync()).ShouldBe(counter);
    }

    [Fact]
    public async Task When_the_leader_is_paused_the_others_go_on_and_it_resumes_as_a_follower()
    {
        var paused = await StartLoadAsync();

        paused.Pause();
        var successor = await _cluster.UntilOneLeaderAsync(except: paused);
        await _load.UntilProgressAsync(exceptOn: paused.Name);
        paused.Resume();
        await _load.FinishAsync();

        (await _cluster.UntilOneLeaderAsync()).Name.ShouldBe(successor.Name);
        CounterLoad.ShouldHaveLostAtMostOneReply(_load.Clients);
        _load.ShouldExplain(await ConvergedCounterAsync(), paused.Name);
    }

    [Fact]
    public async Task A_script_that_outlasts_the_leader_timeout_changes_no_leader_and_loses_no_increment()
    {
        const string script = "local function now() local t = redis.call('time') return t[1] + t[2] / 1e6 end "
            + "local start = now() while now() - start < 3.5 do end return 'done'";
        var leader = await StartLoadAsync();

        (await Nodes.First(node => node != leader).AskAsync($"EVAL \"{script}\" 0")).ShouldBe("done");
        await _load.FinishAsync();

        (await _cluster.UntilOneLeaderAsync()).Name.ShouldBe(leader.Name);
        ShouldHaveNoErrors(stopped: []);
        _load.ShouldExplain(await ConvergedCounterAsync());
    }

    [Fact]
    public async Task When_the_leader_leaves_the_other_nodes_see_no_error_and_no_increment_is_lost()
    {
        var leaving = await StartLoadAsync();

        await KvAsync(Nodes.First(node => node != leaving), "cluster", "leave", leaving.Name);
        (await leaving.WaitForExitAsync()).ShouldBe(0, leaving.Output);
        await _load.FinishAsync();

        ShouldHaveNoErrors(stopped: _load.Clients.Where(c => c.Node == leaving.Name));
        _load.ShouldExplain(await CounterAsync(await _cluster.UntilOneLeaderAsync(except: leaving)));
    }

    [Fact]
    public async Task A_rolling_restart_that_stops_each_leader_causes_no_error_and_loses_no_increment()
    {
        var leader = await StartLoadAsync();
        var stopped = new List<Incrementer>();

        for (var i = 0; i < Nodes.Count; i++)
        {
            stopped.AddRange(_load.Clients.Where(c => c.Node == leader.Name));
            leader.Terminate();
            (await leader.WaitForExitAsync()).ShouldBe(0, leader.Output);
            output.WriteLine(leader.Output);
            var restarted = await _cluster.RestartAsync(leader);
            await _cluster.WaitUntilReadyAsync();
            await AddClientsAsync(restarted);
            await _load.UntilProgressAsync();
            leader = await _cluster.UntilOneLeaderAsync();
            leader.Name.ShouldNotBe(restarted.Name);
        }
        await _load.FinishAsync();

        ShouldHaveNoErrors(stopped);
        _load.ShouldExplain(await ConvergedCounterAsync());
    }

    [Fact]
    public async Task An_operator_moves_the_leader_without_an_error_and_sees_it_in_the_log_and_on_the_web_port()
    {
        var first = await StartLoadAsync();
        var (second, third) = (Nodes.First(node => node != first), Nodes.Last(node => node != first));

        // Asks a bystander, then the successor, then the leader.
        foreach (var (asked, next) in new[] { (third, second), (third, third), (third, first) })
        {
            (await KvAsync(asked, "cluster", "leader", next.Name)).ShouldBe(next.Name);
            await _load.UntilProgressAsync();
            (await _cluster.UntilOneLeaderAsync()).Name.ShouldBe(next.Name);
        }
        await _load.FinishAsync();

        ShouldHaveNoErrors(stopped: []);
        _load.ShouldExplain(await ConvergedCounterAsync());
        var change = $"command leader: {first.Name}, previously {third.Name}";
        await second.WaitForLineAsync(line => line.EndsWith(change, StringComparison.Ordinal));
        third.Output.Split('\n').Where(static line => line.Contains("ran KVCLUSTER LEADER", StringComparison.Ordinal))
            .Select(static line => line.Split(' ')[^1])
            .ShouldBe([second.Name, third.Name, first.Name]);
        await UntilServedAsync(first, "/metrics", "\nkvstore_is_leader 1\n");
        await UntilServedAsync(second, "/status.json", $"\"leader\":{{\"name\":\"{first.Name}\",\"isSelf\":false");
    }

    private static async Task<string> KvAsync(NodeUnderTest node, params string[] words)
    {
        await using var kv = ProductProcess.Start("kv", [.. words, "--at", $"{node.GatewayPort}"]);
        (await kv.WaitForExitAsync()).ShouldBe(0, kv.Output);
        return kv.Output;
    }

    private static async Task UntilServedAsync(NodeUnderTest node, string path, string text)
    {
        using var web = new HttpClient();
        var body = "";
        await Eventually.AreTrueAsync(
            async () => (body = await web.GetStringAsync(new Uri($"http://{node.Web}{path}")))
                .Contains(text, StringComparison.Ordinal),
            () => $"{path} lacks {text}:\n{body}");
    }

    private static async Task<long> CounterAsync(NodeUnderTest node) => long.Parse(await node.AskAsync("GET counter"));

    private async Task<long> ConvergedCounterAsync()
    {
        await _cluster.WaitUntilIdenticalAsync(keys: 1);
        return await CounterAsync(Nodes[0]);
    }

    // A stopping node may refuse commands with LOADING before it closes its connections.
    private void ShouldHaveNoErrors(IEnumerable<Incrementer> stopped)
    {
        var excused = stopped.ToList();
        excused.SelectMany(static c => c.Errors).Distinct()
            .ShouldAllBe(static error => error.StartsWith("LOADING ", StringComparison.Ordinal));
        foreach (var client in _load.Clients.Except(excused))
        {
            client.Errors.ShouldBeEmpty(client.Node);
            client.WasDisconnected.ShouldBeFalse(client.Node);
        }
    }

    /// <summary>Starts clients on every node, and returns the leader.</summary>
    private async Task<NodeUnderTest> StartLoadAsync()
    {
        var leader = await _cluster.UntilOneLeaderAsync();
        foreach (var node in Nodes)
            await AddClientsAsync(node);
        await _load.UntilProgressAsync();
        return leader;
    }

    private async Task AddClientsAsync(NodeUnderTest node)
    {
        await node.WaitUntilWritableAsync();
        await _load.AddAsync(node.Name, async () =>
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            await socket.ConnectAsync(IPAddress.Loopback, node.GatewayPort);
            return new NetworkStream(socket, ownsSocket: true);
        });
    }

    private string Logs() => string.Join("\n\n", Nodes.Select(static node => node.Output));
}
