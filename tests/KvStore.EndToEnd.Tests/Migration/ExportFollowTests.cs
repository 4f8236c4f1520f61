using KvStore.Cli.Tests.Import.Redis;
using KvStore.Client;
using Xunit.Abstractions;

namespace KvStore.EndToEnd.Tests.Migration;

/// <summary>"Going back" of docs/operations/moving.md.</summary>
[Trait("Category", "Slow")]
public sealed class ExportFollowTests(ITestOutputHelper output)
{
    private const long Year3000Ms = 32_503_680_000_000;

    [ProgramsTheory("redis-server")]
    [InlineData(0, 3)]
    [InlineData(1, 1)]
    public async Task Random_writes_arrive_equal_through_interruptions_in_any_order(int program, int groupSize)
    {
        await using var way = await WayBack.StartAsync(program, groupSize);
        var random = new Random(TestSeed.Value + program);
        var writes = new RandomWrites(random, way.HasFieldDeadlines);
        Func<Task>[] interruptions =
        [
            async () =>
            {
                await way.Follower.KillAsync();
                await writes.WriteAsync(way.Source, 100);
                way.Follow();
            },
            () => way.Target.SayAsync("CLIENT KILL TYPE normal"),
            () => way.Source.SayAsync("FLUSHALL"),
            () => way.Source.SayAsync("FLUSHDB"),
            // With several groups it is refused.
            () => Record.ExceptionAsync(() => way.Source.SayAsync("SWAPDB 0 5")),
            () => LoadLibraryAsync(way.Source, "late"),
            () => groupSize == 1 ? MoveSlotsAsync(way) : KillNodeAsync(way),
        ];
        random.Shuffle(interruptions);
        await LoadLibraryAsync(way.Source, "early");
        await writes.WriteAsync(way.Source, 300);

        way.Follow();
        foreach (var interrupt in interruptions)
        {
            await way.CatchUpAsync();
            await writes.WriteAsync(way.Source, 300);
            await interrupt();
            await writes.WriteAsync(way.Source, 100);
        }
        await way.Source.SayAsync("FUNCTION DELETE early");

        await way.ShouldFinishEqualAsync();
        output.WriteLine(way.Output);
        way.Output.ShouldContain("resumed");
    }

    [ProgramsFact("redis-server")]
    public async Task Only_the_cluster_expires_keys_and_a_stalled_follower_cannot_write_after_its_successor()
    {
        await using var way = await WayBack.StartAsync(program: 2, groupSize: 1);
        await SayAllAsync(way.Source, "SET renewed 1 EX 3600", "SET n 1");
        way.Follow();
        await way.CatchUpAsync();
        (await way.Target.SayAsync("PEXPIRETIME renewed")).Integer.ShouldBeGreaterThan(Year3000Ms);
        await way.Source.SayAsync("SET brief 1 PX 1500");
        await Eventually.AreTrueAsync(
            async () => (await way.Source.SayAsync("EXISTS brief")).Integer == 0, () => way.Output);
        await way.CatchUpAsync();
        (await way.Target.SayAsync("EXISTS brief")).Integer.ShouldBe(0);

        var stalled = way.Follower;
        stalled.Pause();
        way.Follow();
        await way.CatchUpAsync();
        stalled.Resume();

        (await stalled.WaitForExitAsync()).ShouldBe(1, way.Output);
        stalled.Output.ShouldContain("another kv export has taken over");
        await way.ShouldFinishEqualAsync();
    }

    [ProgramsFact("redis-server")]
    public async Task A_lost_position_copies_again_and_removes_what_was_deleted_meanwhile()
    {
        await using var way = await WayBack.StartAsync(program: 0, groupSize: 1);
        await SayAllAsync(way.Source, "SET kept 1", "SET gone 1");
        way.Follow();
        await way.CatchUpAsync();
        await way.Follower.KillAsync();

        await SayAllAsync(way.Source, "DEL gone", "SET kept 2", "SET new 1");
        await way.Cluster.RunKvAsync("history", "--purge", "--yes");
        way.Follow();

        await way.ShouldFinishEqualAsync();
        way.Output.ShouldContain("copying again: its log lacks changes");
    }

    [ProgramsFact("redis-server")]
    public async Task Large_keys_of_every_type_appear_whole_and_follow_their_changes()
    {
        await using var way = await WayBack.StartAsync(program: 3, groupSize: 1);
        var padding = new string('x', 1000);
        await SayAllAsync(way.Source, "SELECT 4", "XGROUP CREATE stream g 0 MKSTREAM", "SETBIT sparse 30000000 1");
        await Task.WhenAll(Enumerable.Range(1, 2500).Select(i => SayAllAsync(
            way.Source,
            $"RPUSH list {i}{padding}", $"SADD set {i}{padding}", $"ZADD zset {i} {i}{padding}",
            $"HSET hash {i} {padding}", $"XADD stream * f {padding}", $"APPEND string {padding}",
            $"APPEND text {padding}")));
        await SayAllAsync(way.Source, "XREADGROUP GROUP g c COUNT 9 STREAMS stream >", "XTRIM stream MAXLEN 2495");
        if (way.HasFieldDeadlines)
            await way.Source.SayAsync("HEXPIRE hash 3600 FIELDS 1 7");

        way.Follow();
        await way.Follower.WaitForLineAsync(static line => line.Contains("copied whole", StringComparison.Ordinal));
        await SayAllAsync(way.Source, "LPOP list", "EXPIRE zset 3600", "COPY set copy DB 0", "SET set small");
        await way.Follower.KillAsync();
        way.Follow();
        await way.CatchUpAsync();
        await WriteDuringCopyAsync(way, "APPEND string more", last: "SET string small");
        await WriteDuringCopyAsync(way, "RPUSH list more", last: "LPOP list");
        await way.Source.SayAsync("HSET hash last 1");

        (await way.RunAsync(0, "--finish")).ShouldContain("safe to switch");
        await SayAllAsync(way.Target, "SELECT 4");
        (await way.Target.SayAsync("XPENDING stream g")).Items[0].Integer.ShouldBe(9);
        // The times of a large stream's deliveries are rounded.
        await SayAllAsync(way.Source, "XGROUP DESTROY stream g");
        await SayAllAsync(way.Target, "XGROUP DESTROY stream g");
        await way.Target.ShouldHaveAsync(await way.Source.ContentsAsync(way.HasFieldDeadlines), way.HasFieldDeadlines);
    }

    [ProgramsFact("redis-server")]
    public async Task A_large_key_that_goes_while_it_is_copied_does_not_come_back()
    {
        // As much as SWAPDB accepts.
        var members = Enumerable.Range(0, 45_000).Select(static i => (KvValue)$"{i:D200}").Chunk(1000).ToList();
        await using var way = await WayBack.StartAsync(program: 0, groupSize: 1);
        way.Follow();
        foreach (var removal in (string[])["FLUSHALL", "FLUSHDB", "SWAPDB 0 5", "DEL set", "PEXPIRE set 1"])
        {
            await Task.WhenAll(members.Select(some => way.Source.ExecuteAsync(["SADD", "set", .. some])));

            await WriteDuringCopyAsync(way, "SADD set more", last: removal);

            (await way.Target.SayAsync("EXISTS set")).Integer.ShouldBe(0, removal);
        }
        await way.ShouldFinishEqualAsync();
    }

    [ProgramsTheory("redis-server")]
    [InlineData("--replace")]
    [InlineData("--force")]
    public async Task A_finish_restores_the_deadlines_that_the_target_no_longer_lists(string flag)
    {
        await using var way = await WayBack.StartAsync(program: 0, groupSize: 1);
        await SayAllAsync(way.Source, "SET a 1 EX 3600", "SELECT 3", "HSET h f 1 g 2", "EXPIRE h 7200");
        if (way.HasFieldDeadlines)
            await way.Source.SayAsync("HEXPIRE h 3600 FIELDS 1 f");
        way.Follow();
        await way.CatchUpAsync();
        (await way.Target.SayAsync("DEL kv-export:due")).Integer.ShouldBe(1);

        await way.RunAsync(0, "--finish", flag);

        await way.Target.ShouldHaveAsync(await way.Source.ContentsAsync(way.HasFieldDeadlines), way.HasFieldDeadlines);
    }

    [ProgramsFact("redis-server")]
    public async Task All_that_the_target_cannot_store_is_named_before_anything_is_written()
    {
        string[] options = ["--databases", "4", "--maxmemory", "1gb", "--maxmemory-policy", "allkeys-lru"];
        await using var way = await WayBack.StartAsync(new RealServer("redis-server", null, options), groupSize: 1);
        await way.Target.SayAsync("SET mine 1");
        await SayAllAsync(
            way.Source,
            "FT.CREATE books SCHEMA title TEXT", "JSON.SET document $ {}", "BF.ADD filter a", "SET kv-export:due 1",
            "SELECT 9", "HSETEX fields EX 3600 FIELDS 1 a 1");

        var report = await way.RunAsync(1, "--follow");

        string[] expected =
        [
            "FT.CREATE: books", "noeviction", "has keys or functions", "no database 9", "'filter' of database 0",
            "'kv-export:due'", .. way.HasFieldDeadlines ? [] : (string[])["'document'", "'fields' of database 9"],
        ];
        expected.Where(text => !report.Contains(text, StringComparison.Ordinal)).ShouldBeEmpty(report);
        (await way.Target.SayAsync("DBSIZE")).Integer.ShouldBe(1);
    }

    [ProgramsFact("redis-server")]
    public async Task A_finish_refuses_a_busy_source_and_a_differing_target_and_following_goes_on()
    {
        await using var way = await WayBack.StartAsync(program: 0, groupSize: 1);
        (await way.RunAsync(1, "--finish")).ShouldContain("nothing to finish");
        await way.Source.SayAsync("SET a 1");
        way.Follow();
        await way.CatchUpAsync();

        await way.Source.SayAsync("SELECT 7");
        var finish = way.RunAsync(1, "--finish");
        while (!finish.IsCompleted)
            await way.Source.SayAsync("INCR n");
        (await finish).ShouldContain("still takes writes");
        await SayAllAsync(way.Target, "SET a 2", "SELECT 3", "SET foreign 1");
        (await way.RunAsync(1, "--finish")).ShouldContain("the key 'a' of database 0 differs");

        await way.ShouldFinishEqualAsync("--replace");
    }

    [ProgramsFact("redis-server")]
    public async Task A_key_that_cannot_be_stored_stops_the_follower_and_another_cluster_cannot_erase_the_copy()
    {
        await using var way = await WayBack.StartAsync(program: 0, groupSize: 1);
        await way.Source.SayAsync("SET a 1 EX 3600");
        way.Follow();
        await way.CatchUpAsync();
        var expected = await way.Source.ContentsAsync(withFieldDeadlines: false);

        await way.Source.SayAsync("BF.ADD filter a");
        (await way.Follower.WaitForExitAsync()).ShouldBe(1, way.Output);
        way.Output.ShouldContain("'filter' of database 0");
        (await way.RunAsync(1, "--follow")).ShouldContain("'filter' of database 0");
        await using var empty = new Sharding.ShardedCluster(1);
        await empty.AddGroupAsync();
        await using var kv = empty.StartKv("export", "--follow", way.Url);
        (await kv.WaitForExitAsync()).ShouldBe(1, kv.Output);
        kv.Output.ShouldContain("another cluster");

        (await way.RunAsync(0, "--finish", "--force")).ShouldContain("finished without checks");
        await way.Target.ShouldHaveAsync(expected, withFieldDeadlines: false);
    }

    private static Task SayAllAsync(KvConnection server, params string[] commands) =>
        Task.WhenAll(commands.Select(server.SayAsync));

    // The last write comes after the key has been read, and before that copy is in place.
    private static async Task WriteDuringCopyAsync(WayBack way, string change, string last)
    {
        await Eventually.AreTrueAsync(
            async () =>
            {
                await way.Source.SayAsync(change);
                return (await way.Target.SayAsync("EXISTS kv-export:partial")).Integer == 1;
            },
            () => way.Output,
            interval: TimeSpan.FromMilliseconds(1));
        await way.Source.SayAsync(last);
        await way.CatchUpAsync();
    }

    private static Task<Reply> LoadLibraryAsync(KvConnection source, string name) => source.ExecuteAsync(
        ["FUNCTION", "LOAD", $"#!lua name={name}\nredis.register_function('{name}', function() return 1 end)"]);

    private static async Task MoveSlotsAsync(WayBack way)
    {
        await way.Cluster.AddGroupAsync();
        await way.Cluster.RunKvAsync("rebalance", "--yes", "--without-pins");
    }

    // The follower's node, which stays away until the follower has found another.
    private static async Task KillNodeAsync(WayBack way)
    {
        var node = way.Cluster.Running[0];
        await node.KillAsync();
        await way.CatchUpAsync();
        await way.Cluster.RestartAsync(node);
    }
}
