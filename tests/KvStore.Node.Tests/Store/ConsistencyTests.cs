using System.Globalization;
using KvStore.Node.Disk;

namespace KvStore.Node.Tests.Store;

/// <summary>Levels above one, over sockets: what two nodes hold is read on either.</summary>
public sealed class ConsistencyTests : NodeSpec
{
    [Fact]
    public async Task What_is_acknowledged_at_quorum_on_one_node_is_read_at_quorum_on_the_other()
    {
        const string settings = "kv.consistency { voters = 2, read = quorum, write = quorum, timeout = 30s }";
        await using var one = await StartNodeAsync(settings + "\nkv.node.name = n1");
        await using var other = await StartNodeAsync(settings + "\nkv.node.name = n2", join: one);
        await AwaitReplyAsync(one, "SET k 0\n", "OK\n");
        for (var i = 1; i <= 20; i++)
        {
            (await one.TalkAsync($"SET k {i}\nGET k\n")).ShouldBe($"OK\n{i}\n");
            (await other.TalkAsync("GET k\nDEL k\n")).ShouldBe($"{i}\n1\n");
            (await one.TalkAsync("EXISTS k\n")).ShouldBe("0\n");
        }
        (await other.TalkAsync("INFO commandstats\n")).ShouldContain("levelstat_quorum:calls=40,usec=");
    }

    [Fact]
    public async Task Fields_are_read_as_the_other_node_has_left_them_and_go_with_their_key()
    {
        const string settings = "kv.consistency { voters = 2, read = quorum, write = quorum, timeout = 30s }";
        await using var one = await StartNodeAsync(settings + "\nkv.node.name = n1");
        await using var other = await StartNodeAsync(settings + "\nkv.node.name = n2", join: one);
        await AwaitReplyAsync(one, "HSET h f 0\n", "1\n");
        for (var i = 1; i <= 20; i++)
        {
            (await one.TalkAsync($"HSET h f {i} g {i}\nHMGET h f g\n")).ShouldEndWith($"\n{i}\n{i}\n\n");
            (await other.TalkAsync("HGET h f\nHDEL h g\n")).ShouldBe($"{i}\n1\n");
            (await one.TalkAsync("HEXISTS h g\nDEL h\n")).ShouldBe("0\n1\n");
            (await other.TalkAsync("HGET h f\nHSTRLEN h f\n")).ShouldBe("(nil)\n0\n");
        }
        (await one.TalkAsync("HSETNX h f 1\nHGETALL h\nHLEN h\n")).ShouldBe("1\nf\n1\n\n1\n");
    }

    [Fact]
    public async Task Conditionals_on_fields_and_strings_hold_across_nodes_where_only_they_are_linearizable()
    {
        const string settings = "kv.consistency { voters = 2, conditional = linearizable, timeout = 30s }";
        await using var one = await StartNodeAsync(settings + "\nkv.node.name = n1");
        await using var other = await StartNodeAsync(settings + "\nkv.node.name = n2", join: one);
        await AwaitReplyAsync(one, "INCRBY k 0\n", "0\n");
        for (var i = 1; i < 20; i += 2)
        {
            (await one.TalkAsync($"HINCRBY h n 1\nHSETNX h f{i} a\nSET k{i} a NX\n")).ShouldBe($"{i}\n1\nOK\n");
            (await other.TalkAsync($"HINCRBY h n 1\nHSETNX h f{i} b\nSET k{i} b NX\nGET k{i}\n"))
                .ShouldBe($"{i + 1}\n0\n(nil)\na\n");
        }
        (await one.TalkAsync("INFO\n")).ShouldContain("linearizable_commands:61");
    }

    [Fact]
    public async Task Clients_of_all_nodes_that_count_at_the_same_time_count_each_number_once()
    {
        const int clients = 9;
        const int each = 20;
        const string settings =
            "kv.consistency { voters = 3, read = linearizable, write = linearizable, timeout = 30s }";
        await using var n1 = await StartNodeAsync(settings + "\nkv.node.name = n1");
        await using var n2 = await StartNodeAsync(settings + "\nkv.node.name = n2", join: n1);
        await using var n3 = await StartNodeAsync(settings + "\nkv.node.name = n3", join: n2);
        NodeFixture[] nodes = [n1, n2, n3];
        foreach (var node in nodes)
            await AwaitReplyAsync(node, "SET k 0\n", "OK\n");

        var counted = await Task.WhenAll(Enumerable.Range(0, clients).Select(i => CountAsync(nodes[i % 3])));

        counted.SelectMany(static c => c).Order().ShouldBe(Enumerable.Range(1, clients * each));
        foreach (var node in nodes)
            (await node.TalkAsync("GET k\n")).ShouldBe($"{clients * each}\n");

        static async Task<List<int>> CountAsync(NodeFixture node)
        {
            var answers = new List<int>();
            for (var i = 0; i < each; i++)
                answers.Add(int.Parse(await node.TalkAsync("INCR k\n"), CultureInfo.InvariantCulture));
            return answers;
        }
    }

    [Fact]
    public async Task Transactions_and_scripts_are_executed_on_what_the_other_node_has_written()
    {
        const string settings =
            "kv.consistency { voters = 2, read = linearizable, write = linearizable, timeout = 30s }";
        const string add = "EVAL \"return redis.call('INCRBY', KEYS[1], ARGV[1])\" 1";
        await using var one = await StartNodeAsync(settings + "\nkv.node.name = n1");
        await using var other = await StartNodeAsync(settings + "\nkv.node.name = n2", join: one);
        await AwaitReplyAsync(one, "SET k 0\n", "OK\n");
        for (var i = 0; i < 50; i += 5)
        {
            (await one.TalkAsync("MULTI\nINCR k\nINCR k\nGET k\nEXEC\n"))
                .ShouldBe($"OK\nQUEUED\nQUEUED\nQUEUED\n{i + 1}\n{i + 2}\n{i + 2}\n\n");
            (await other.TalkAsync($"{add} k 3\nGET k\n")).ShouldBe($"{i + 5}\n{i + 5}\n");
        }
        using var watcher = await one.ConnectAsync();
        await watcher.GetStream().WriteAsync("WATCH k\nGET k\n"u8.ToArray());
        (await NodeFixture.ReadAsync(watcher, 6)).ShouldBe("OK\n50\n");
        (await other.TalkAsync("INCR k\n")).ShouldBe("51\n");
        await watcher.GetStream().WriteAsync("MULTI\nSET k mine\nEXEC\nQUIT\n"u8.ToArray());
        (await NodeFixture.ReadToEndAsync(watcher)).ShouldBe("OK\nQUEUED\n(nil)\nOK\n");
        (await other.TalkAsync("EVAL \"return redis.call('INCR', 'l')\" 1 k\nEXISTS l\n"))
            .ShouldBe("1\n1\n");
    }

    [Fact]
    public async Task A_lock_is_one_on_all_nodes_and_each_holder_has_a_greater_token()
    {
        const string settings =
            "kv.consistency { voters = 2, read = linearizable, write = linearizable, timeout = 30s }";
        await using var one = await StartNodeAsync(settings + "\nkv.node.name = n1");
        await using var other = await StartNodeAsync(settings + "\nkv.node.name = n2", join: one);
        await AwaitReplyAsync(one, "SET k 0\n", "OK\n");
        var last = 0L;
        foreach (var (holder, rival) in new[] { (one, other), (other, one), (one, other) })
        {
            var token = long.Parse(await holder.TalkAsync("LOCK l 60000\n"), CultureInfo.InvariantCulture);
            token.ShouldBeGreaterThan(last);
            (await rival.TalkAsync($"LOCK l 60000\nLOCK l 60000 {last}\nUNLOCK l {last}\n"))
                .ShouldBe("(nil)\n(nil)\n0\n");
            (await rival.TalkAsync($"LOCK l 90000 {token}\nPTTL l\n")).ShouldMatch($"^{token}\n[89][0-9]{{4}}\n$");
            (await rival.TalkAsync($"UNLOCK l {token}\n")).ShouldBe("1\n");
            last = token;
        }
    }

    [Fact]
    public async Task A_session_goes_on_when_tombstones_are_collected_beyond_the_last_committed_entry()
    {
        await using var one = await StartNodeAsync("kv.consistency.voters = 2\nkv.node.name = n1");
        await using var other = await StartNodeAsync("kv.consistency.voters = 2\nkv.node.name = n2", join: one);
        await AwaitReplyAsync(one, "CONSISTENCY linearizable\nSET k committed\n", "OK\nOK\n");
        (await one.TalkAsync("SET gone 1\nDEL gone\n")).ShouldBe("OK\n1\n");
        await AwaitReplyContainingAsync(one, "INFO replication\n", "tombstones_collected:1");

        var token = (await one.TalkAsync("SESSION\n")).Trim();

        (await other.TalkAsync($"SESSION {token}\nGET k\n")).ShouldBe("OK\ncommitted\n");
    }

    [Fact]
    public async Task A_node_alone_is_no_majority_of_three_and_says_so()
    {
        await using var node = await StartNodeAsync("kv.consistency { voters = 3, timeout = 1s }");
        (await node.TalkAsync("CONSISTENCY quorum\nSET k v\nCONSISTENCY one\nGET k\n")).ShouldBe(
            "OK\nERR NOQUORUM needed replies from 2 of 3 voters, got: node; only 1 of 3 expected voters has joined: "
            + "connect the other nodes or, if there are none, restart with kv.consistency.voters = 1; not applied"
            + "\nOK\n(nil)\n");
        (await node.TalkAsync("INFO errorstats\n")).ShouldContain("errorstat_NOQUORUM:count=1");
    }

    [Theory]
    [InlineData("always")]
    [InlineData("interval")]
    [InlineData("never")]
    public async Task A_quorum_is_on_disk_whatever_the_policy_says_of_syncs(string fsync)
    {
        var folder = Path.Combine(Path.GetTempPath(), "kv-quorum-" + Guid.NewGuid().ToString("n"));
        try
        {
            var disk = new FileDisk(folder);
            await using var node = await StartNodeAsync(
                $"kv.durability = on, kv.data-folder = \"{folder}\", kv.log {{ fsync = {fsync}, fsync-interval = 1h }}",
                disk: (disk, disk.Identify(new(1)).Replica));
            (await node.TalkAsync("CONSISTENCY quorum\nSET k v\nGET k\n")).ShouldBe("OK\nOK\nv\n");
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }
}
