using System.Net;
using KvStore.Client;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Clients;

[Trait("Category", "Slow")]
public sealed class LeaderFollowingTests
{
    private const int Pipeline = 50;

    [Theory]
    [InlineData("off")]
    [InlineData("all")]
    public async Task A_busy_client_and_the_health_check_follow_the_leader_and_commands_keep_their_order(string local)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(3, "--set", $"kv.consistency.local={local}");
        var first = await cluster.UntilOneLeaderAsync();
        var followers = cluster.Nodes.Where(node => node != first).ToList();
        (await first.AskAsync("ACL SETUSER shop on >secret ~* +@all -@dangerous")).ShouldBe("OK");
        await Eventually.AreTrueAsync(
            async () => (await Task.WhenAll(followers.Select(static node => node.AskAsync("AUTH shop secret"))))
                .All(static reply => reply == "OK"),
            static () => "the user does not reach the followers");
        var endpoints = string.Join(',', followers.Prepend(first).Select(static n => $"127.0.0.1:{n.GatewayPort}"));
        await using var client = new KvClient($"{endpoints},user=shop,password=secret");
        using var web = new HttpClient();
        var count = 0L;

        foreach (var next in followers)
        {
            await Eventually.AreTrueAsync(
                async () => await next.AskAsync($"KVCLUSTER LEADER {next.Name}") == "OK",
                () => $"{next.Name} cannot lead:\n{next.Output}");
            await WriteUntilAtAsync(next);
        }
        await WriteAsync();

        Task WriteUntilAtAsync(NodeUnderTest leader) => Eventually.AreTrueAsync(
            async () =>
            {
                await WriteAsync();
                var checks = cluster.Nodes.Select(node => IsCheckRightAsync(node, leader));
                return client.Endpoint?.Port == leader.GatewayPort && !(await Task.WhenAll(checks)).Contains(false);
            },
            () => $"the client is at {client.Endpoint}, and {leader.Name} leads",
            interval: TimeSpan.FromMilliseconds(1));

        async Task<bool> IsCheckRightAsync(NodeUnderTest node, NodeUnderTest leader)
        {
            using var response = await web.GetAsync($"http://{node.Web}/health/leader");
            return response.StatusCode == (node == leader ? HttpStatusCode.OK : HttpStatusCode.ServiceUnavailable);
        }

        async Task WriteAsync()
        {
            var sent = Enumerable.Range(0, Pipeline)
                .Select(i => (client.IncrementAsync("count"), client.SetAsync("a", count + i), client.GetAsync("a")))
                .ToList();
            foreach (var (increment, set, read) in sent)
            {
                (await set).ShouldBeTrue();
                ((long)await read).ShouldBe(count);
                (await increment).ShouldBe(++count);
            }
        }
    }
}
