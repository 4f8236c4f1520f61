using System.Globalization;
using KvStore.Cli.Tests.Import.Redis;
using KvStore.Client;
using KvStore.Commands.Tests.Differential;
using KvStore.EndToEnd.Tests.Processes;
using KvStore.EndToEnd.Tests.Sharding;
using Xunit.Abstractions;

namespace KvStore.EndToEnd.Tests.Migration;

/// <summary>docs/operations/moving.md, with the servers that <c>KV_REDIS_SERVERS</c> lists like a PATH.</summary>
[Trait("Category", "Slow")]
public sealed class FollowTests(ITestOutputHelper output)
{
    private static readonly string[] Programs =
        (Environment.GetEnvironmentVariable("KV_REDIS_SERVERS") ?? "redis-server").Split(Path.PathSeparator);

    /// <summary>Each shape of the target takes the next server.</summary>
    [ProgramsTheory("redis-server", "redis-benchmark")]
    [InlineData(0, "no", 3, false)]
    [InlineData(1, "yes", 1, false)]
    [InlineData(2, "yes", 1, true)]
    public async Task A_busy_server_is_followed_through_breaks_and_its_export_loads_again(
        int program, string diskless, int groupSize, bool isSharded)
    {
        using var server = Start(Programs[program % Programs.Length], diskless);
        using var source = await server.ConnectAsync();
        await using var cluster = new ShardedCluster(groupSize);
        using var target = await ConnectAsync(cluster, isSharded);
        var dialect = await DialectAsync(source);
        await LoadLibraryAsync(source, "early");
        await using var load = new BusySource(server, dialect is not null, () => AppliedOffsetAsync(target));
        await Eventually.Holds(() => load.Jobs > 20);

        await using var follower = cluster.StartKv("import", "--follow", UrlOf(server));
        await CatchUpAsync(source, target, follower);
        await LoadLibraryAsync(source, "late");
        await source.SayAsync("CLIENT KILL TYPE replica");
        await CatchUpAsync(source, target, follower);
        await target.SayAsync("CLIENT KILL TYPE normal");
        await CatchUpAsync(source, target, follower);
        await ShouldFailAsync(cluster, "--finish", server, "still takes writes");
        await load.DisposeAsync();
        await cluster.RunKvAsync("import", "--finish", UrlOf(server));

        (await follower.WaitForExitAsync()).ShouldBe(0, follower.Output);
        follower.Output.ShouldContain("resumed at offset");
        if (!isSharded)
            follower.Output.ShouldNotContain("copying again");
        var expected = await source.ContentsAsync(dialect is not null);
        output.WriteLine($"{follower.Output}\n{load.Jobs} jobs, {expected.Count} keys and libraries");
        await target.ShouldHaveAsync(expected, dialect is not null);
        string[] loaders = dialect is null ? Programs : [Programs[program % Programs.Length]];
        var folder = Directory.CreateDirectory(DataFolders.Next()).FullName;
        await cluster.RunKvAsync("export", $"{folder}/dump.rdb", "--format", "rdb", "--for", dialect ?? "redis-7.0");
        foreach (var loader in loaders)
        {
            using var back = new RealServer(loader, $"{folder}/dump.rdb");
            using var loaded = await back.ConnectAsync();
            await loaded.ShouldHaveAsync(expected, dialect is not null);
        }
    }

    [ProgramsFact("redis-server")]
    public async Task A_follower_that_cannot_resume_exactly_copies_again_or_stops()
    {
        using var server = Start(Programs[0], diskless: "yes");
        using var source = await server.ConnectAsync();
        await using var cluster = new ShardedCluster(1);
        using var target = await ConnectAsync(cluster, isSharded: false);
        await target.SayAsync("SET mine 1");
        await ShouldFailAsync(cluster, "--follow", server, "needs a target without keys");
        await target.SayAsync("DEL mine");
        await FollowAsync("copying a snapshot", "SET a 1", "FLUSHALL", "SET b 1", "SWAPDB 0 1", "SET c 1", "FLUSHDB");
        await target.SayAsync("SET mine 1");
        await FollowAsync("resumed", "INCR n");
        await ShouldFailAsync(cluster, "--finish", server, "has another writer");

        await source.SayAsync("LPUSH mine x");
        await ShouldFailAsync(cluster, "--follow", server, "refused LPUSH 'mine': WRONGTYPE");
        await FollowAsync("applied only in part", "CONFIG SET repl-backlog-size 16384");
        for (var i = 0; i < 20; i++)
            await source.SayAsync($"APPEND long {new string('x', 20_000)}");
        await FollowAsync("repl-backlog-size was exceeded", "SET last 1 EX 3600", "SWAPDB 0 2");

        using var restarted = Start(Programs[0], diskless: "yes");
        using var empty = await restarted.ConnectAsync();
        await ShouldFailAsync(cluster, "--follow", restarted, "new replication ID");
        await cluster.RunKvAsync("import", "--finish", "--force", UrlOf(restarted));
        await target.ShouldHaveAsync(await source.ContentsAsync(withFieldDeadlines: false), withFieldDeadlines: false);

        async Task FollowAsync(string expected, params string[] writes)
        {
            await using var follower = cluster.StartKv("import", "--follow", UrlOf(server));
            await follower.WaitForLineAsync(static line => line.Contains("caught up", StringComparison.Ordinal));
            await Task.WhenAll(writes.Select(source.SayAsync));
            await CatchUpAsync(source, target, follower);
            await follower.UntilLoggedAsync(expected);
        }
    }

    [ProgramsFact("redis-server")]
    public async Task A_failover_promotes_the_real_replica_and_a_shutdown_does_not_wait_for_the_follower()
    {
        string[] options = ["--masterauth", RealServer.Password, "--shutdown-timeout", "3600"];
        using RealServer first = Start(Programs[0], "yes", options), second = Start(Programs[0], "yes", options);
        using KvConnection primary = await first.ConnectAsync(), replica = await second.ConnectAsync();
        await using var cluster = new ShardedCluster(1);
        using var target = await ConnectAsync(cluster, isSharded: false);
        await using var follower = cluster.StartKv("import", "--follow", UrlOf(first));
        await CatchUpAsync(primary, target, follower);
        await replica.SayAsync($"REPLICAOF 127.0.0.1 {first.Port}");
        await UntilInfoAsync(replica, "master_link_status:up");
        await CatchUpAsync(primary, target, follower);

        (await primary.SayAsync("WAIT 2 3000")).Integer.ShouldBeLessThan(2);
        await primary.SayAsync("FAILOVER");

        await UntilInfoAsync(replica, "role:master");
        (await follower.WaitForExitAsync()).ShouldBe(1, follower.Output);
        follower.Output.ShouldContain($"name its primary, 127.0.0.1:{second.Port}");
        await using var next = cluster.StartKv("import", "--follow", UrlOf(second));
        await CatchUpAsync(replica, target, next);
        await next.UntilLoggedAsync("resumed at offset");
        var shutdown = Record.ExceptionAsync(() => replica.SayAsync("SHUTDOWN"));
        await Eventually.Holds(() => second.HasExited);
        (await shutdown).ShouldNotBeNull();
    }

    [ProgramsFact("redis-server")]
    public async Task Long_writes_and_those_that_depend_on_the_server_arrive_equal()
    {
        using var server = Start(Programs[0], diskless: "yes", "--rdbcompression", "no");
        await ShouldArriveEqualAsync(server, isSharded: false, async source =>
        {
            string[] writes =
            [
                "SELECT 2", "GEOADD g 0.01 0.01 a -0.01 -0.01 b",
                "GEOSEARCHSTORE d g FROMLONLAT 0.01 0.01 BYRADIUS 10 km COUNT 1 ANY", "ZREM d b", "RENAME d near",
                // Above half of kv.limits.request, so that it is split.
                $"SET long {new string('x', 35_000_000)} EX 3600",
            ];
            await Task.WhenAll(writes.Select(source.SayAsync));
            await source.ExecuteAsync(["RESTORE", "copy", 3_600_000, (await source.SayAsync("DUMP long")).Value]);
        });
    }

    [JsonModuleFact]
    [Trait("Category", "OptIn")]
    public async Task Documents_arrive_equal_although_valkey_json_gives_commands_another_meaning()
    {
        const string writes = """
            JSON.SET a $ {"x":1}; EXPIRE a 1000; JSON.SET a $ {"x":2};
            JSON.SET b $ {"l":[{"s":"keep"},{"s":"old"},{"id":3}]}; JSON.DEL b $.l[?(@.s!="keep")];
            JSON.SET c $ {"s":"text","b":true}; JSON.CLEAR c $.*;
            JSON.SET d $ {"x":1}; JSON.DEL d $.x; JSON.SET d $.y 2; RENAME d {d}2;
            JSON.SET e $ {"l":[{"k":1},{"k":2}]}; JSON.SET e $.l[*].n 0
            """;
        foreach (var isSharded in (bool[])[false, true])
        {
            using var server = Start("valkey-server", diskless: "yes", "--loadmodule", JsonModuleFactAttribute.Path);
            await ShouldArriveEqualAsync(server, isSharded, source =>
                Task.WhenAll(writes.Split(';', StringSplitOptions.TrimEntries).Select(source.SayAsync)));
        }
    }

    private static async Task ShouldArriveEqualAsync(RealServer server, bool isSharded, Func<KvConnection, Task> write)
    {
        using var source = await server.ConnectAsync();
        await using var cluster = new ShardedCluster(1);
        using var target = await ConnectAsync(cluster, isSharded);
        await using var follower = cluster.StartKv("import", "--follow", UrlOf(server));
        await CatchUpAsync(source, target, follower);

        await write(source);
        await CatchUpAsync(source, target, follower);
        await cluster.RunKvAsync("import", "--finish", UrlOf(server));

        await target.ShouldHaveAsync(await source.ContentsAsync(withFieldDeadlines: false), withFieldDeadlines: false);
    }

    private static RealServer Start(string program, string diskless, params string[] more) => new(
        program,
        snapshot: null,
        [
            "--repl-diskless-sync", diskless, "--repl-diskless-sync-delay", "0", "--repl-backlog-size", "256mb",
            "--repl-ping-replica-period", "50", .. more,
        ]);

    private static string UrlOf(RealServer server) => $"redis://:{RealServer.Password}@127.0.0.1:{server.Port}";

    private static Task<Reply> LoadLibraryAsync(KvConnection source, string name) => source.ExecuteAsync(
        ["FUNCTION", "LOAD", $"#!lua name={name}\nredis.register_function('{name}', function() return 1 end)"]);

    // Null for a server without deadlines of fields.
    private static async Task<string?> DialectAsync(KvConnection source) =>
        (await source.SayAsync("COMMAND INFO HSETEX")).Items[0].Kind == ReplyKind.Null ? null
        : $"{(await source.SayAsync("HELLO 3")).Find("server")}" == "valkey" ? "valkey-9"
        : "redis-7.4";

    private static async Task<KvConnection> ConnectAsync(ShardedCluster cluster, bool isSharded)
    {
        await cluster.AddGroupAsync();
        if (isSharded)
        {
            await cluster.AddGroupAsync();
            await cluster.RunKvAsync("rebalance", "--yes");
        }
        return await KvConnection.OpenAsync(new("127.0.0.1", cluster.Running[0].GatewayPort));
    }

    private static async Task ShouldFailAsync(ShardedCluster cluster, string verb, RealServer server, string reason)
    {
        await using var kv = cluster.StartKv("import", verb, UrlOf(server));
        (await kv.WaitForExitAsync()).ShouldBe(1, kv.Output);
        kv.Output.ShouldContain(reason, customMessage: kv.Output);
    }

    private static async Task<long?> AppliedOffsetAsync(KvConnection target) =>
        $"{await target.SayAsync("GET kv-import:checkpoint")}".Split(' ') is [_, _, var offset, ..]
            ? long.Parse(offset, CultureInfo.InvariantCulture)
            : null;

    private static Task UntilInfoAsync(KvConnection server, string text) => Eventually.AreTrueAsync(
        async () => $"{await server.SayAsync("INFO")}".Contains(text, StringComparison.Ordinal), () => text);

    private static async Task CatchUpAsync(KvConnection source, KvConnection target, ProductProcess follower)
    {
        await source.SayAsync("INCR rounds");
        var offset = (await source.SayAsync("ROLE")).Items[1].Integer;
        // A sixth field lists the steps that remain of a swap.
        await Eventually.AreTrueAsync(
            async () => follower.HasExited
                || ($"{await target.SayAsync("GET kv-import:checkpoint")}".Split(' ')
                        is ["Following", _, var at, ..] and { Length: < 6 }
                    && long.Parse(at, CultureInfo.InvariantCulture) >= offset),
            () => follower.Output);
        follower.HasExited.ShouldBeFalse(follower.Output);
    }
}
