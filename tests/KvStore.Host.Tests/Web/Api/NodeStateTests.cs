using KvStore.Hosting.Web;

namespace KvStore.Host.Tests.Web.Api;

[Trait("Category", "Slow")]
public sealed class NodeStateTests
{
    [Theory]
    [InlineData("auto")]
    [InlineData("sockets")]
    public async Task A_full_or_stopped_node_answers_503_on_either_transport(string transport)
    {
        await using var node = await ApiNode.StartAsync(
            $"kv.gateway {{ transport = {transport}, max-clients = 1, cluster-mode = on }}");
        using var api = node.Client();
        using var abort = new CancellationTokenSource();
        var blocked = api.PostAsync("commands", ApiClient.Pipeline("BLPOP queue 0"), abort.Token);
        await Eventually.Holds(() => node.Node.Endpoints.Status!.Clients.Blocked == 1);
        (await api.GetAsync("keys/a")).Outcome.ShouldBe("503 UNAVAILABLE");
        await abort.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(blocked);
        await Eventually.Holds(() => node.Node.Endpoints.Status!.Clients.Connected == 0);
        (await api.RunAsync("SET a 1", "INCR a")).ShouldBe("""["OK",2]""");

        // The node's own web port closes a moment after its store has stopped.
        using var instruments = new NodeInstruments(static () => null);
        await using var web = await WebServer.StartAsync(
            new(new(node.Web.EndPoint.Address, 0), []), node.Node.Endpoints, instruments, TimeProvider.System);
        using var late = new ApiClient($"http://{web.EndPoint}", null);
        await node.Node.StopAsync();
        (await late.GetAsync("keys/a")).Outcome.ShouldBe("503 UNAVAILABLE");
    }

    [Fact]
    public async Task A_loading_node_answers_503_but_shows_its_overview_after_a_login()
    {
        await using var node = await ApiNode.StartUnjoinedAsync("kv.clients.password = secret");
        await Eventually.Holds(() => node.Node.Endpoints.Status is not null);
        using var api = node.Client(":secret");
        using var anonymous = node.Client();
        (await api.GetAsync("keys/a")).Outcome.ShouldBe("503 LOADING");
        (await api.GetAsync("overview")).Outcome.ShouldBe("200");
        (await anonymous.GetAsync("overview")).Outcome.ShouldBe("401 NOAUTH");
    }

    [Fact]
    public async Task Without_a_password_only_other_sites_are_refused()
    {
        await using var node = await ApiNode.StartAsync();
        using var api = node.Client();
        (await api.PutAsync("keys/a", "1")).Outcome.ShouldBe("204");
        api.Headers.Add("Origin", "http://127.0.0.1:1");
        (await api.PutAsync("keys/a", "2")).Outcome.ShouldBe("403 FORBIDDEN");
        (await api.GetAsync("keys/a")).Outcome.ShouldBe("403 FORBIDDEN");
    }

    [Fact]
    public async Task With_the_API_off_only_health_and_metrics_are_served()
    {
        await using var node = await ApiNode.StartAsync("kv.web.api = off");
        using var api = node.Client();
        (await api.GetAsync("keys")).Outcome.ShouldBe("403 FORBIDDEN");
        (await api.GetAsync("/health/live")).Outcome.ShouldBe("200");
        (await api.GetAsync("/metrics")).Outcome.ShouldBe("200");
        await Eventually.AreTrueAsync(
            async () => (await api.GetAsync("/health/leader")).Outcome == "200",
            static () => "a lone node does not pass /health/leader");
    }

    [Fact]
    public async Task Watch_detects_a_write_through_either_the_leader_or_a_follower()
    {
        await using var first = await ApiNode.StartAsync();
        await using var second = await ApiNode.StartAsync(join: first);
        using var leader = first.Client();
        using var follower = second.Client();
        await CommandRouteTests.ShouldDetectAConcurrentWriteAsync(follower, leader, "a");
        await CommandRouteTests.ShouldDetectAConcurrentWriteAsync(leader, follower, "b");
    }

    [Fact]
    public async Task Keys_of_another_group_are_served_and_watched_also_in_cluster_mode()
    {
        await using var first = await ApiNode.StartAsync("kv.gateway.cluster-mode = on");
        await using var second = await ApiNode.StartAsync("kv.gateway.cluster-mode = on\nkv.group = g2", join: first);
        using var owner = first.Client();
        using var other = second.Client();
        await Eventually.AreTrueAsync(
            async () => (await other.PutAsync("keys/a", "1")).Status == 204, static () => "g2 never reached g1");
        (await owner.GetAsync("keys/a"))["value"].ShouldBe("1");
        (await other.GetAsync("keys"))["keys"].ShouldBe("""[{"key":"a","type":"string","ttlMs":null}]""");
        await CommandRouteTests.ShouldDetectAConcurrentWriteAsync(other, owner, "b");
    }
}
