using KvStore.Commands.Execution;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Routing;

[Trait("Category", "Gate")]
public sealed class PipelinedTransactionTests : PipelinedTransactionSpec
{
    private const string Increment = "MULTI; INCR n; EXEC";

    public static TheoryData<string, string> Routes => new()
    {
        { "n3", Default }, { "n3", "leader" }, { "n3", "linearizable" }, { "n1", "linearizable" },
    };

    [Theory]
    [MemberData(nameof(Routes))]
    public void The_pipelines_of_queues_and_limiters_take_one_request(string node, string level)
    {
        var (client, digest) = (Connect(node, level), Reference.Lines("SCRIPT LOAD \"INCR $1\""));
        Compare(client, "EVAL \"INCR $1\" 1 id");
        string[] pipelines =
        [
            "MULTI; INCR hits; EXPIRE hits 60; EXEC",
            "MULTI; ZREMRANGEBYSCORE w 0 1; ZADD w 2 a; ZRANGE w 0 -1; PEXPIRE w 60000; EXEC",
            "MULTI; SADD queues q; LPUSH q job; EXEC",
            "SADD queues q; LPUSH q job",
            $"EVALSHA {digest} 1 id",
            $"MULTI; EVALSHA {digest} 1 id; HSET job f v; EXEC; EVALSHA {digest} 1 id",
            "INCR done; MULTI; LLEN q; GET done; EXEC; SET k v; MULTI; RPOP q; EXEC",
        ];

        foreach (var pipeline in pipelines)
            Compare(client, Repeat(pipeline, 100)).ShouldBe(1, pipeline);
    }

    [Theory]
    [InlineData("MULTI; INCR n; NOSUCH; EXEC")]
    [InlineData("MULTI; INCR n; GET; EXEC")]
    [InlineData("MULTI; INCR n; EXEC now")]
    [InlineData("MULTI now; INCR n; EXEC")]
    [InlineData("MULTI; INCR n; DISCARD")]
    [InlineData("MULTI; INCR n; MULTI; WATCH n; EXEC")]
    [InlineData("MULTI; SELECT 1; INCR n; EXEC")]
    [InlineData("MULTI; CLIENT SETNAME a; INCR n; EXEC; CLIENT GETNAME")]
    [InlineData("MULTI; LPUSH n a; INCR n; EXEC")]
    [InlineData("WATCH n; INCR n")]
    [InlineData("CONSISTENCY CONDITIONAL one; WATCH n; CONSISTENCY CONDITIONAL leader; INCR n")]
    [InlineData("MULTI; EXEC; EXEC")]
    public void An_unusual_transaction_gets_the_replies_of_one_node(string unusual) =>
        Compare(Connect(), Repeat($"{Increment}; {unusual}; {Increment}", 2));

    [Theory]
    [InlineData("-decr")]
    [InlineData("-multi")]
    [InlineData("-exec")]
    public void The_clients_node_refuses_and_logs_what_the_user_may_not_run(string rule)
    {
        var client = Connect();
        Compare(client, $"ACL SETUSER u on nopass ~* +@all {rule}", "AUTH u any");

        Compare(client, Repeat("INCR n; MULTI; INCR n; DECR m; EXEC", 2));

        client.Lines("ACL LOG").ShouldStartWith("count 2");
    }

    [Fact]
    public void A_transaction_that_the_batch_cuts_goes_with_the_next_batch()
    {
        var client = Connect();

        Compare(client, [.. Repeat(Increment, 2), "MULTI", "INCR n"]).ShouldBe(1);
        Compare(client, ["INCR n", "EXEC", .. Repeat(Increment, 2)]).ShouldBe(1);
    }

    // With the shorter value, the OK of the next MULTI fills the output, so the callee stops at its EXEC.
    [Theory]
    [InlineData(Default, 0)]
    [InlineData(Default, 22)]
    [InlineData("linearizable", 22)]
    public void Large_replies_hand_back_whole_transactions(string level, int spareBytes)
    {
        var client = Connect(level: level);
        Compare(client, $"SETRANGE big {(1024 * 1024) - spareBytes - 1} x");
        var (pipeline, before) = (Repeat("MULTI; INCR n; GET big; EXEC", 3), RequestsOf(client));

        client.Resp(pipeline).ShouldBe(Reference.Resp(pipeline));

        (RequestsOf(client) - before).ShouldBe(3);
        CallsOf(StoreCommands.Table.Find("multi"u8)!).ShouldBe(3);
    }

    [Theory]
    [InlineData(Default, false, "^OK QUEUED 1  OK QUEUED 2  OK QUEUED 3  OK QUEUED 3$")]
    [InlineData(Default, true, "^OK QUEUED 1  OK QUEUED 2  OK QUEUED 3  OK QUEUED 3$")]
    [InlineData("linearizable", true, "^OK QUEUED 1  OK QUEUED 2  OK QUEUED 3  OK QUEUED 3$")]
    public void No_transaction_runs_again_when_the_replies_die_with_the_leader(
        string level, bool hasCopies, string replies)
    {
        if (!hasCopies)
            Nodes.Net.TurnCopiesOff();
        var client = Connect(level: level);

        CrashBeforeReplying(client, [.. Repeat(Increment, 3), "MULTI", "GET n", "EXEC"]).ShouldMatch(replies);

        client.Lines("INCR n").ShouldBe("4");
    }

    [Fact]
    public void A_transaction_after_a_delete_does_not_run_again()
    {
        Nodes.Net.TurnCopiesOff();
        var client = Connect();

        CrashBeforeReplying(client, Repeat($"DEL linked; {Increment}", 1)).ShouldBe("1 OK QUEUED 1");

        client.Lines("INCR n").ShouldBe("2");
    }

    [Fact]
    public void A_watch_on_the_clients_node_guards_a_later_transaction()
    {
        var client = Connect();
        Compare(client, "CONSISTENCY CONDITIONAL one", "WATCH n", $"CONSISTENCY {Default}");

        Compare(client, Repeat($"INCR n; {Increment}; GET n", 1));
    }

    [Fact]
    public void An_overdue_request_refuses_each_EXEC_and_runs_no_queued_command()
    {
        var client = Connect();
        client.Lines("CONSISTENCY WRITE one");
        Nodes.Net.Loses = static (_, _, message) => message is Mutations or TransferChunk;

        client.Lines(["SET k 1", .. Repeat("MULTI; SET k 2; EXEC", 3), "GET k"])
            .ShouldMatch("^OK (OK QUEUED ERR NOLEADER [^A-Z]*){3} 1$");

        RequestsOf(client).ShouldBe(2);
    }

    [Fact]
    public void A_round_without_a_quorum_fails_each_EXEC()
    {
        var client = Connect(level: "all");
        Nodes.Net.Crash(Nodes["n2"].Replica);

        client.Lines(Repeat(Increment, 3)).ShouldMatch("^(OK QUEUED ERR (TIMEOUT|NOQUORUM) [^Q]*){3}$");
    }

    [Fact]
    public void A_node_that_begins_to_stop_still_reports_the_transactions_that_have_run()
    {
        var client = Connect().Begin(Repeat(Increment, 2));

        Nodes["n3"].Store.ServerInfo.Stopping = true;
        Nodes["n3"].Store.ServerInfo.WriteRefusal = "MISCONF the disk is full";

        client.AwaitLines().ShouldBe("OK QUEUED 1  OK QUEUED 2");
    }

    [Theory]
    [MemberData(nameof(Routes))]
    public void Monitors_and_statistics_see_each_command_once(string node, string level)
    {
        var (monitor, client) = (Nodes.Connect(node), Connect(node, level));
        monitor.Resp("MONITOR");

        Compare(client, Repeat("MULTI; DECR a; EVAL \"TYPE b\" 0; EXEC; EVAL \"TTL c\" 0", 3)).ShouldBe(1);

        monitor.TakePushes().Split('[').Skip(1).Select(static line => line.Split('"')[1].ToUpperInvariant())
            .ShouldBe(Repeat("MULTI; DECR; EVAL; TYPE; EXEC; EVAL; TTL", 3));
        foreach (var spec in StoreCommands.Table.All.Where(static spec => spec.Name is "multi" or "decr" or "exec"))
            CallsOf(spec).ShouldBe(3);
    }

    [Theory]
    [InlineData("GET k")]
    [InlineData("EVAL \"GET k\" 0")]
    public void The_reads_of_a_later_transaction_are_tracked(string read)
    {
        var client = Connect();
        client.Resp("HELLO 3", "CLIENT TRACKING ON");
        Compare(client, Repeat($"{Increment}; MULTI; INCR n; {read}; EXEC", 1)).ShouldBe(1);

        Nodes.Connect("n1").Lines("SET k 1");
        Nodes.Run(200);

        client.TakePushes().ShouldEndWith("invalidate *1 $1 k");
    }

    [Fact]
    public void Consecutive_transactions_of_one_group_share_a_request()
    {
        using var groups = new TestGroups();
        groups.Run(2_000);
        var (client, near, far) = (groups.Connect("g1-2"), groups.KeyOf("g1"), groups.KeysOf("g2", 2));
        string[] keys = [far[0], far[1], near, near, far[0]];

        Compare(client, [.. keys.SelectMany(static key => Repeat($"MULTI; INCR {key}; EXEC", 1))]).ShouldBe(3);
        client.Lines(Repeat($"INCR {far[0]}; MULTI; INCR {far[0]}; INCR {far[1]}; EXEC; INCR {far[0]}", 1))
            .ShouldMatch("^3 OK QUEUED QUEUED ERR .*CROSSSLOT.* 4$");
    }

    private long CallsOf(CommandSpec spec) =>
        Nodes.Hosts.Sum(host => host.Store.Parts.Statistics.Commands[spec.Ordinal].Calls);
}
