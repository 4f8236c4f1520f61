using Microsoft.Extensions.Logging.Abstractions;

namespace KvStore.Hosting.Tests;

public sealed class DiagnosticsTests
{
    [Fact]
    public async Task Each_node_of_a_process_has_its_own_log_level_and_peer_counters()
    {
        await using var cluster = await StartAsync(2, "akka.loglevel = OFF");
        var (first, second) = (cluster[0].Client, cluster[1].Client);

        foreach (var level in (string[])["notice", "debug", "error"])
        {
            await first.ExecuteAsync("CONFIG", "SET", "loglevel", level);
            foreach (var node in cluster.Nodes)
            {
                await using var client = node.Node.CreateClient(static o => o.Consistency = KvConsistency.One);
                await client.ExecuteAsync("EVAL_RO", $"for i = 1, 2 do redis.log(i, '{level}', i) end", 0);
            }
        }

        (await LogAsync(first)).Where(static line => line.StartsWith("script", StringComparison.Ordinal))
            .ShouldBe(["script: notice 2", "script: debug 1", "script: debug 2"]);
        (await LogAsync(second)).ShouldBeEmpty();
        var peer = (await first.ExecuteAsync("KVNODE", "PEERS")).Items.ShouldHaveSingleItem();
        Text(peer, "name").ShouldBe("n2");
        foreach (var counter in (string[])["connections", "messages-in", "messages-out", "bytes-in", "bytes-out"])
            peer.Find(counter)!.Integer.ShouldBePositive(counter);
    }

    [Fact]
    public async Task The_kept_log_is_bounded_and_has_neither_secrets_nor_control_characters()
    {
        await using var cluster = await StartAsync(1, """
            akka { loglevel = DEBUG, log-config-on-start = on }
            kv.cluster.secret = hunter2-0123456789abcdefghijklmnopqrstuvwxyz
            """);
        var client = cluster[0].Client;
        await client.ExecuteAsync("ACL", "SETUSER", "a\u001b[2J", ">hunter2");

        var log = await LogAsync(client);
        log.ShouldContain(static line => line.Contains("ACL SETUSER"));
        log.ShouldAllBe(static line => !line.Contains("hunter2") && !line.Any(char.IsControl));

        await client.ExecuteAsync("EVAL", "for i = 1, 1100 do redis.log(2, string.rep('x', i)) end", 0);
        log = await LogAsync(client);
        (log.Count, log.Max(static line => line.Length)).ShouldBe((1024, 1004));
    }

    [Fact]
    public async Task The_hierarchy_covers_both_actor_systems_and_only_some_of_many_children()
    {
        await using var cluster = await StartAsync(1);
        var client = cluster[0].Client;
        var connections = Enumerable.Range(0, 120).Select(_ => cluster[0].Node.CreateClient()).ToList();
        await Task.WhenAll(connections.Select(static other => other.ExecuteAsync("PING")));

        var top = (await client.ExecuteAsync("KVNODE", "ACTORS", "DEPTH", 1)).Items;
        var gateway = (await client.ExecuteAsync("KVNODE", "ACTORS", "START", "/user/node/gateway")).Items;
        await Task.WhenAll(connections.Select(static other => other.DisposeAsync().AsTask()));

        top.Select(static actor => Text(actor, "system") + Text(actor, "path"))
            .ShouldBe(["store/system", "store/user", "cluster/system", "cluster/user"]);
        (Text(gateway[0], "type"), gateway.Count).ShouldBe(("GatewayActor", 101));
        gateway[0].Find("children")!.Integer.ShouldBeGreaterThan(120);
    }

    [Fact]
    public async Task Only_administrators_may_use_the_commands()
    {
        await using var cluster = await StartAsync(1);
        KvValue[][] commands =
        [
            ["KVNODE", "ACTORS"], ["KVNODE", "PEERS"], ["KVNODE", "LOG"], ["KVCLUSTER", "DOWN-UNREACHABLE"],
            ["CONFIG", "GET", "loglevel"], ["CONFIG", "SET", "loglevel", "debug"],
        ];
        foreach (var category in (string[])["admin", "dangerous"])
        {
            await cluster[0].Client.ExecuteAsync("ACL", "SETUSER", category, "on", ">pw", "+@all", $"-@{category}");
            await using var user = cluster[0].Node.CreateClient(o => (o.User, o.Password) = (category, "pw"));
            foreach (var command in commands)
            {
                var error = await Should.ThrowAsync<KvErrorException>(() => user.ExecuteAsync(command));
                error.Message.ShouldStartWith("NOPERM");
                await cluster[0].Client.ExecuteAsync(command);
            }
            (await Should.ThrowAsync<KvErrorException>(() => user.ExecuteAsync("KVCLUSTER", "REMOVE", "n1")))
                .Message.ShouldStartWith("NOPERM");
        }
    }

    private static Task<KvTestCluster> StartAsync(int nodes, string hocon = "") =>
        KvTestCluster.StartAsync(nodes, node => (node.Hocon, node.LoggerFactory) = (hocon, NullLoggerFactory.Instance));

    private static string Text(Reply row, string field) => $"{row.Find(field)}";

    private static async Task<List<string>> LogAsync(KvClient client) =>
        [.. (await client.ExecuteAsync("KVNODE", "LOG")).Find("events")!.Items.Select(static e => Text(e, "message"))];
}
