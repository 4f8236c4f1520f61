using KvStore.EndToEnd.Tests.Sharding;

namespace KvStore.EndToEnd.Tests.Scenarios;

/// <summary><c>kv history</c> and <c>kv restore --until</c> against real nodes.</summary>
[Trait("Category", "Slow")]
public sealed class UndoTests
{
    private const string Library = "#!lua name=lib\nredis.register_function('one', function() return 1 end)";

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task The_command_that_history_prints_undoes_a_flush_until_the_history_is_purged(int groups)
    {
        await using var cluster = new ShardedCluster(groupSize: 1);
        for (var group = 0; group < groups; group++)
            await cluster.AddGroupAsync();
        await cluster.RunKvAsync("rebalance", "--yes");
        var node = cluster["n1"];
        await cluster.AskAsync("FUNCTION", "LOAD", Library);
        await node.AskAllAsync(["FT.CREATE idx SCHEMA f TAG", "SET a old", "SET b old", "HSET h f v"]);
        await node.AskAllAsync(["FLUSHALL", "FUNCTION FLUSH", "SET new v"]);
        var undo = (await KvAsync(cluster, 0, "history")).Split("undo it with: kv ")[1].Trim().Split(' ');

        (await KvAsync(cluster, 0, [.. undo, "--dry-run"])).ShouldContain("3 keys deleted: would be restored");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var preview = await http.PostAsJsonAsync(
            BackupApiTests.UriOf(node, "restore"), new { until = undo[2], mode = "replace", dryRun = true });
        (await preview.Content.ReadAsStringAsync()).ShouldContain("\"restored\":3,\"deleted\":1");
        (await node.AskAsync("DBSIZE")).ShouldBe("1");
        (await KvAsync(cluster, 0, undo)).ShouldContain("index idx restored");
        (await node.AskAllAsync(["GET a", "GET b", "DBSIZE", "FCALL one 0"])).ShouldBe(["old", "old", "4", "1"]);

        await node.AskAllAsync(["SET a later", "DEL b"]);
        (await KvAsync(cluster, 1, undo)).ShouldContain("nothing was restored: 1 key changed");
        (await node.AskAllAsync(["GET a", "EXISTS b"])).ShouldBe(["later", "0"]);
        await cluster.RunKvAsync([.. undo, "--replace"]);
        (await node.AskAllAsync(["GET a", "GET b", "DBSIZE"])).ShouldBe(["old", "old", "3"]);

        var file = Path.Combine(node.DataFolder, "moment.kvb");
        await cluster.RunKvAsync(
            [.. undo, .. cluster.Running.Select(static n => n.DataFolder), "--match", "[ab]", "--output", file]);
        (await KvAsync(cluster, 0, "backup", "--check", file)).ShouldContain("keys: 2, function libraries: 0");

        (await KvAsync(cluster, 0, "history", "--purge", "--yes")).ShouldContain($"n{groups}: purged");
        (await KvAsync(cluster, 1, [.. undo, "--replace"])).ShouldContain("cannot restore");
        (await node.AskAsync("DBSIZE")).ShouldBe("3");
    }

    [Theory]
    [InlineData(1, "one", 20_000)]
    [InlineData(2, "linearizable", 20)]
    public async Task The_command_that_history_prints_undoes_FLUSHDB_and_leaves_other_databases_alone(
        int groups, string level, int keys)
    {
        await using var cluster = new ShardedCluster(groupSize: 1);
        for (var group = 0; group < groups; group++)
            await cluster.AddGroupAsync();
        await cluster.RunKvAsync("rebalance", "--yes");
        var node = cluster["n1"];
        await node.AskAllAsync([.. Enumerable.Range(0, keys).Select(static key => $"SET k{key} v")]);
        await node.AskAllAsync(["FT.CREATE idx SCHEMA f TAG", "SELECT 1", "MSET changed old deleted old"]);
        await node.AskAllAsync([$"CONSISTENCY {level}", "FLUSHDB", "SELECT 1", "SET changed new", "DEL deleted"]);

        var listed = (await KvAsync(cluster, 0, "history")).Split("undo it with: kv ");

        listed.Length.ShouldBe(2);
        listed[0].ShouldContain("FLUSHDB of database 0 at ");
        (await KvAsync(cluster, 0, listed[1].Trim().Split(' '))).ShouldContain("index idx restored");
        (await node.AskAllAsync(["DBSIZE", "SELECT 1", "GET changed", "DBSIZE"]))
            .ShouldBe([$"{keys}", "OK", "new", "1"]);

        await node.AskAllAsync(["SELECT 1", "FLUSHDB", "SELECT 0", "DEL k0"]);
        string[] undo = ["restore", "--until", "last-flush"];
        (await KvAsync(cluster, 1, [.. undo, "--db", "2"])).ShouldContain("no such flush");
        await KvAsync(cluster, 0, undo);
        (await node.AskAllAsync(["EXISTS k0", "SELECT 1", "GET changed"])).ShouldBe(["0", "OK", "new"]);
    }

    [Fact]
    public async Task A_second_flush_does_not_hide_the_first_from_a_user_with_the_manuals_permissions()
    {
        await using var cluster = new ShardedCluster(groupSize: 1);
        await cluster.AddGroupAsync();
        var node = cluster["n1"];
        await node.AskAllAsync(["FT.CREATE idx SCHEMA f TAG", "SET a old", "HSET h f v", "FLUSHALL", "FLUSHALL"]);
        await node.AskAllAsync(["ACL SETUSER undo on >secret ~* +kvhistory +kvdata +kvshards|status +@search"]);
        var secret = Path.Combine(node.DataFolder, "secret");
        await File.WriteAllTextAsync(secret, "secret");
        string[] undo = ["restore", "--until", "last-flush", "--missing", "--user", "undo", "--password-file", secret];

        var output = await KvAsync(cluster, 0, undo);

        output.ShouldContain("it deleted no key");
        output.ShouldContain("index idx restored");
        (await node.AskAllAsync(["GET a", "DBSIZE", "FLUSHALL", "SET b new", "FLUSHALL"]))
            .ShouldBe(["old", "2", "OK", "OK", "OK"]);
        (await KvAsync(cluster, 0, undo)).ShouldMatch("came before; undo it too with --until 2");
        (await node.AskAllAsync(["GET b", "DBSIZE"])).ShouldBe(["new", "1"]);
    }

    [Fact]
    public async Task The_last_flush_is_not_guessed_while_a_node_is_down()
    {
        await using var cluster = new ShardedCluster(groupSize: 3);
        await cluster.AddGroupAsync();
        await cluster["n1"].AskAllAsync(["SET old v", "FLUSHALL"]);
        await cluster["n3"].KillAsync();

        (await KvAsync(cluster, 1, "restore", "--until", "last-flush")).ShouldContain("the last flush is uncertain");
    }

    private static async Task<string> KvAsync(ShardedCluster cluster, int exitCode, params string[] words)
    {
        await using var kv = cluster.StartKv(words);
        (await kv.WaitForExitAsync()).ShouldBe(exitCode, kv.Output);
        return kv.Output;
    }
}
