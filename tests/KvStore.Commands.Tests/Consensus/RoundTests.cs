using KvStore.Commands.Tests.Routing;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Commands.Tests.Consensus;

/// <summary>Commands above level leader, while the leader stays.</summary>
public sealed class RoundTests : RoundSpec
{
    private static readonly string[] Commands =
    [
        "SET K V", "GET K", "INCR K", "APPEND K V", "DEL K K", "MSET K V K V", "MGET K K", "RENAME K K", "COPY K K",
        "TYPE K", "HSET K V V", "HDEL K V", "HGETALL K", "HINCRBY K V 1", "RPUSH K V V", "LPUSH K V", "LPOP K",
        "LMOVE K K LEFT RIGHT", "LRANGE K 0 -1", "LTRIM K 1 -1", "LINSERT K BEFORE V V", "LREM K 0 V", "SADD K V V",
        "SREM K V", "SINTERSTORE K K K", "SCARD K", "ZADD K V V", "ZPOPMIN K", "ZRANGE K 0 -1 WITHSCORES",
        "ZUNIONSTORE K 2 K K", "XADD K 1-* f V", "XRANGE K - +", "XGROUP CREATE K g 0", "XTRIM K MAXLEN 1",
        "XREADGROUP GROUP g c COUNT 1 STREAMS K >", "EXPIRE K 1000", "PERSIST K", "DBSIZE", "SETBIT K V 1",
        "MULTI\nINCR K\nRPUSH K V\nDEL K\nEXEC", "WATCH K\nSET K V\nMULTI\nGET K\nEXEC",
    ];

    public static TheoryData<int> Seeds => [.. Enumerable.Range(TestSeed.Value, 6)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Random_pipelines_get_the_replies_of_a_single_store_through_any_node(int seed)
    {
        var random = new Random(seed);
        using var alone = new TestStore();
        TestClient[] clients = [Connect("n1", "all"), Connect("n2", "quorum"), Client];
        for (var step = 0; step < 150; step++)
        {
            var lines = Enumerable.Range(0, random.Next(1, 6)).Select(_ => Draw(random)).ToArray();
            var expected = alone.Send(string.Join('\n', lines) + "\n").ReplaceLineEndings(" ").TrimEnd();

            clients[random.Next(3)].Lines(lines).ShouldBe(expected, $"step {step}: {string.Join("; ", lines)}");
        }

        Nodes.Run(200);
        Nodes.Net.CheckIdentical();
    }

    [Theory]
    [InlineData("n1", "SCAN", 1)]
    [InlineData("n3", "SCAN", 1)]
    [InlineData("n1", "SSCAN s", 0)]
    [InlineData("n3", "SSCAN s", 0)]
    public void A_scan_of_many_pages_returns_everything_and_ends(string node, string scan, int others)
    {
        var names = Enumerable.Range(0, 1_200).Select(static i => $"k{i}").ToList();
        Client.Lines($"SADD s {string.Join(' ', names)}", $"MSET {string.Join(" v ", names)} v");
        var (client, cursor, found) = (Connect(node), "0", new List<string>());

        for (var pages = 0; pages == 0 || cursor != "0"; pages++)
        {
            pages.ShouldBeLessThan(300);
            var words = client.Lines($"{scan} {cursor} COUNT 10").Split(' ');
            cursor = words[0];
            found.AddRange(words[1..]);
        }

        found.Distinct().Count().ShouldBe(names.Count + others);
    }

    [Fact]
    public void A_walk_that_would_take_several_slices_runs_whole()
    {
        foreach (var keys in Enumerable.Range(0, 20_000).Chunk(1_000))
            Client.Lines($"MSET {string.Join(" v ", keys)} v");

        Client.Lines("KEYS 19999").ShouldBe("19999");
    }

    [Fact]
    public void A_scan_in_a_transaction_sees_its_earlier_writes_only() =>
        Client.Lines("MULTI", "SET a 1", "SCAN 0", "DEL a", "EXEC").ShouldEndWith("OK 0 a 1");

    [Fact]
    public void A_client_that_has_popped_is_a_worker_that_a_stopping_node_waits_for()
    {
        Client.Lines("RPUSH q a", "BLPOP q 0");

        Client.Session.IsWorker.ShouldBeTrue();
    }

    [Fact]
    public void No_node_shows_a_transaction_before_a_majority_has_it()
    {
        ProposeOnly(Client, "MULTI", "SET a 1", "RPUSH q x", "EXEC");
        Nodes.Run(300);
        OnEachNode("EXISTS a q").ShouldBe(["0", "0", "0"]);

        Heal();
        Client.AwaitLines().ShouldBe("OK QUEUED QUEUED OK 1");
        Nodes.Run(100);
        OnEachNode("EXISTS a q").ShouldBe(["2", "2", "2"]);
    }

    [Fact]
    public void A_message_of_a_transaction_is_published_only_at_its_commit()
    {
        var subscriber = Nodes.Connect("n1");
        subscriber.Resp("SUBSCRIBE c");
        ProposeOnly(Client, "MULTI", "PUBLISH c m", "EXEC");
        subscriber.TakePushes().ShouldBeEmpty();

        Heal();
        Client.AwaitLines();
        subscriber.TakePushes().ShouldContain("message");
    }

    [Theory]
    [InlineData("n1")]
    [InlineData("n3")]
    public void A_node_monitors_its_clients_command_and_counts_its_error_once(string node)
    {
        var (monitor, client) = (Nodes.Connect(node), Connect(node));
        monitor.Resp("MONITOR");
        client.Lines("RPUSH q a", "INCR q", "BLPOP q 0");

        var lines = monitor.TakePushes();
        ((string[])["RPUSH", "INCR", "BLPOP"]).Select(name => lines.AsSpan().Count(name)).ShouldBe([1, 1, 1]);
        client.Lines("INFO errorstats").ShouldContain("errorstat_WRONGTYPE:count=1");
    }

    [Fact]
    public void A_keyspace_event_has_its_commands_name_and_comes_once_at_the_commit()
    {
        var subscriber = Nodes.Connect("n1");
        subscriber.Resp("CONFIG SET notify-keyspace-events KA", "SUBSCRIBE __keyspace@0__:n");
        ProposeOnly(Client, "INCR n");
        subscriber.TakePushes().ShouldBeEmpty();

        Heal();
        Client.AwaitLines();
        subscriber.TakePushes().ShouldBe("*3 $7 message $16 __keyspace@0__:n $6 incrby");
    }

    [Fact]
    public void A_write_at_level_leader_that_a_pause_has_held_still_waits_for_the_undecided_entry()
    {
        var (writer, admin) = (Connect("n1", "leader"), Connect("n1", "one"));
        admin.Lines("CLIENT PAUSE 100000 WRITE");
        writer.Begin("INCR n");
        ProposeOnly(Client, "INCR n");

        admin.Lines("CLIENT UNPAUSE");
        Nodes.Tick();
        Heal();

        (Client.AwaitLines(), writer.AwaitLines()).ShouldBe(("1", "2"));
    }

    [Fact]
    public void A_full_window_holds_the_heavy_writes_of_all_levels_in_one_queue_and_lets_a_light_one_pass()
    {
        var (leader, page) = (Nodes["n1"], new string('v', 10_000));
        var (inRound, plain) = (Connect("n2"), Connect("n1", "one"));
        leader.Replica.Window.Log.Report(long.MaxValue / 2);
        inRound.Begin($"SET first {page}");
        plain.Begin($"SET second {page}");

        Client.Lines("INCR n").ShouldBe("1");
        leader.Ready.Parked.Select(static session => session.SlowedBy).ShouldBe(["writes", "writes"]);
        leader.Replica.Window.Log.Report(0);

        (inRound.AwaitLines(), plain.AwaitLines()).ShouldBe(("OK", "OK"));
    }

    [Fact]
    public void Requests_that_arrive_during_a_round_share_the_next()
    {
        var clients = Enumerable.Range(0, 9).Select(i => Connect($"n{1 + (i % 3)}")).ToList();
        clients.ForEach(static client => client.Lines("DEL n"));
        var before = Nodes["n1"].Replica.Status.Counters.Rounds;
        ProposeOnly(Client, "INCR n");
        clients.ForEach(static client => client.Begin("INCR n"));
        Nodes.Run(100);
        Heal();

        clients.Select(static client => client.AwaitLines()).Distinct().Count().ShouldBe(9);
        (Nodes["n1"].Replica.Status.Counters.Rounds - before).ShouldBe(2);
    }

    [Fact]
    public void A_write_at_level_leader_waits_for_the_undecided_entry_of_its_key()
    {
        var (same, other) = (Nodes.Connect("n1"), Nodes.Connect("n1"));
        ProposeOnly(Client, "INCR n");
        same.Begin("INCR n");
        other.Lines("INCR m").ShouldBe("1");
        Heal();

        (Client.AwaitLines(), same.AwaitLines()).ShouldBe(("1", "2"));
    }

    [Fact]
    public void A_minority_refuses_and_goes_on_at_level_one()
    {
        Isolate("n3");
        Nodes.Run(3_000);

        Client.Lines("SET k 1", "GET k").ShouldMatch(
            "^(ERR NOQUORUM needed replies from 2 of 3 voters, got: n3; not applied ?){2}$");
        Connect("n3", "one").Lines("INCR n", "GET k").ShouldBe("1 (nil)");
    }

    [Fact]
    public void A_leader_that_is_cut_off_answers_no_read_from_its_old_data()
    {
        var reader = Connect("n1");
        reader.Lines("SET k old");
        Isolate("n1");
        reader.Begin("GET k");

        Client.Lines("SET k new").ShouldBe("OK");
        reader.AwaitLines().ShouldStartWith("ERR NOQUORUM");
    }

    [Fact]
    public void A_write_that_no_majority_acknowledges_has_an_unknown_outcome()
    {
        ProposeOnly(Client, "INCR n");

        Client.AwaitLines().ShouldStartWith("ERR TIMEOUT needed acknowledgements from 2 of 3 voters, got: n1;");
        Heal();
        Client.Lines("GET n").ShouldBe("1");
    }

    [Fact]
    public void A_write_at_level_all_is_answered_once_every_voter_shows_it()
    {
        var (everywhere, slow) = (Connect("n1", "all"), Nodes["n2"].Replica.Incarnation);
        Nodes.Net.Loses = (_, to, message) => to == slow && message is Mutations or DigestReply;
        everywhere.Begin("INCR n");
        Nodes.Run(500);
        everywhere.IsWaiting.ShouldBeTrue();

        Heal();
        everywhere.AwaitLines().ShouldBe("1");
        Connect("n2", "one").Lines("GET n").ShouldBe("1");
    }

    [Fact]
    public void Level_all_waits_for_every_voter_and_holds_no_other_request_back()
    {
        var (everywhere, slow) = (Connect("n1", "all"), Nodes["n2"].Replica.Incarnation);
        Nodes.Net.Loses = (_, to, message) => to == slow && message is Accept;
        everywhere.Begin("INCR n");
        Nodes.Run(500);
        Client.Lines("INCR n").ShouldBe("2");
        everywhere.IsWaiting.ShouldBeTrue();

        Heal();
        everywhere.AwaitLines().ShouldBe("1");
        Nodes.Net.Crash(Nodes["n2"].Replica);
        Nodes.Run(3_000);
        everywhere.Lines("INCR n").ShouldStartWith("ERR NOQUORUM needed replies from 3 of 3 voters, got: n1, n3;");
    }

    [Fact]
    public void A_watch_sees_a_write_of_the_same_round_only_if_that_comes_after_it()
    {
        Client.Lines("SET k 1", "WATCH k", "MULTI", "INCR k", "EXEC").ShouldBe("OK OK OK QUEUED 2");

        var (writer, watcher) = (Connect("n3"), Connect("n3"));
        ProposeOnly(Client, "SET other 1");
        writer.Begin("INCR k");
        watcher.Begin("WATCH k");
        Nodes.Run(100);
        Heal();
        (writer.AwaitLines(), watcher.AwaitLines()).ShouldBe(("3", "OK"));
        watcher.Lines("MULTI", "INCR k", "EXEC").ShouldBe("OK QUEUED 4");

        watcher.Lines("WATCH k");
        writer.Lines("INCR k");
        watcher.Lines("MULTI", "INCR k", "EXEC").ShouldBe("OK QUEUED (nil)");
    }

    [Theory]
    [InlineData("linearizable", "linearizable")]
    [InlineData("linearizable", "leader")]
    [InlineData("leader", "linearizable")]
    public void Waiters_are_served_in_order_at_any_mix_of_levels(string popping, string pushing)
    {
        var (first, second) = (Connect("n2", popping), Connect("n1", popping));
        first.Begin("BLPOP q 0");
        Nodes.Run(100);
        second.Begin("BLMOVE q done LEFT LEFT 0");
        Nodes.Run(100);

        Connect("n3", pushing).Lines("RPUSH q a b c").ShouldBe("3");

        (first.AwaitLines(), second.AwaitLines()).ShouldBe(("q a", "b"));
        Client.Lines("LRANGE q 0 -1", "LRANGE done 0 -1").ShouldBe("c  b");
    }

    [Fact]
    public void A_waiter_of_a_consumer_group_causes_no_rounds_while_it_waits()
    {
        Client.Lines("XGROUP CREATE s g $ MKSTREAM");
        var waiter = Connect("n2").Begin("XREADGROUP GROUP g c BLOCK 0 STREAMS s >");
        Nodes.Run(500);
        var rounds = Nodes["n1"].Replica.Status.Counters.Rounds;
        Nodes.Run(2_000);
        Nodes["n1"].Replica.Status.Counters.Rounds.ShouldBe(rounds);

        Client.Lines("XADD s 1-1 f v");
        waiter.AwaitLines().ShouldBe("s 1-1 f v");
    }

    [Fact]
    public void A_key_that_was_found_expired_stays_away_under_a_leader_whose_clock_is_behind()
    {
        Client.Lines("SET k v PX 5000");
        Nodes.Net.AheadMs[Nodes["n2"].Replica] = -400;
        Nodes["n2"].Replica.Data.SweepsExpired = false;
        Nodes.RunUntil(() => Client.Lines("GET k") == "(nil)" || Advance());

        ReplicaCluster.Get(Nodes["n2"].Replica, "k").ShouldBeNull();

        bool Advance()
        {
            Nodes.Run(100);
            return false;
        }
    }

    [Fact]
    public void Wait_counts_the_peers_that_have_a_committed_write() =>
        Client.Lines("SET k v", "WAIT 2 0").ShouldBe("OK 2");

    private static string Draw(Random random) => string.Join(
        ' ',
        Commands[random.Next(Commands.Length)].Replace("\n", " \n ", StringComparison.Ordinal).Split(' ').Select(word =>
            word switch { "K" => $"k{random.Next(6)}", "V" => $"{random.Next(5)}", _ => word }));
}
