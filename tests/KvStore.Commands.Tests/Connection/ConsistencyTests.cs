using KvStore.Core.Replication.Context;

namespace KvStore.Commands.Tests.Connection;

public sealed class ConsistencyTests
{
    private const string Levels = "one, leader, quorum, all or linearizable";

    private const string Refusal = "is not supported at this consistency level; use CONSISTENCY leader";

    [Fact]
    public void A_connection_says_how_many_nodes_stand_behind_what_it_reads_and_writes()
    {
        using var store = new TestStore();
        store.Send("CONSISTENCY\n").ShouldBe(Shown("one", "one"));
        store.Send("consistency Quorum\nCONSISTENCY\n").ShouldBe("OK\n" + Shown("quorum", "quorum"));
        store.Send("CONSISTENCY READ one WRITE all\nCONSISTENCY\n").ShouldBe("OK\n" + Shown("one", "all"));
        store.Send("CONSISTENCY one WRITE quorum\nRESET\nCONSISTENCY\n")
            .ShouldBe("OK\nRESET\n" + Shown("one", "one"));
    }

    [Theory]
    [InlineData("CONSISTENCY two", "ERR 'two' is not a consistency level; use " + Levels)]
    [InlineData("CONSISTENCY READ quorum WRITE", "ERR 'READ' is not a consistency level; use " + Levels)]
    [InlineData("CONSISTENCY LIST one", "ERR syntax error")]
    public void What_it_can_not_mean_changes_nothing(string line, string error)
    {
        using var store = new TestStore();
        store.Send(line + "\nCONSISTENCY\n").ShouldBe(error + "\n" + Shown("one", "one"));
    }

    [Theory]
    [InlineData("HGETALL h")]
    [InlineData("DBSIZE")]
    [InlineData("EVAL script 0")]
    public void What_would_not_keep_the_promise_is_refused_and_not_executed_at_a_lower_level(string line)
    {
        using var store = new TestStore();
        store.Send("CONSISTENCY quorum\n").ShouldBe("OK\n");
        store.Send(line + "\n").ShouldBe($"ERR '{line.Split(' ')[0].ToLowerInvariant()}' {Refusal}\n");
        store.Replica.Data.EntryCount.ShouldBe(0);
    }

    [Theory]
    [InlineData("INCR k")]
    [InlineData("SETNX k v")]
    public void What_depends_on_what_it_finds_is_refused_at_quorum_and_told_where_it_is_offered(string line)
    {
        using var store = new TestStore();
        store.Send("CONSISTENCY quorum\n").ShouldBe("OK\n");
        store.Send(line + "\n").ShouldEndWith("use CONSISTENCY linearizable, or leader\n");
        store.Replica.Data.EntryCount.ShouldBe(0);
    }

    [Fact]
    public void A_command_with_more_keys_than_the_voters_are_asked_about_is_refused()
    {
        using var store = new TestStore();
        store.Send("CONSISTENCY linearizable\n").ShouldBe("OK\n");
        var keys = string.Join(' ', Enumerable.Repeat("k", 17_000));
        store.Send($"DEL {keys}\n").ShouldBe(
            "ERR 'del' names more than 16384 keys, the maximum at level linearizable\n");
    }

    [Fact]
    public void A_transaction_is_discarded_and_reads_at_level_one_go_on()
    {
        using var store = new TestStore();
        store.Send("CONSISTENCY WRITE quorum\nGET k\nMULTI\nSET k v\nEXEC\n").ShouldBe(
            $"OK\n(nil)\nOK\nQUEUED\n"
            + $"ERR EXECABORT Transaction discarded because of: 'exec' {Refusal}\n");
    }

    [Theory]
    [InlineData("MULTI\nINCR a\nINCR b\nEXEC\n", "a transaction at level linearizable can use only one key")]
    [InlineData("WATCH b\nMULTI\nINCR a\nEXEC\n", "a transaction at level linearizable can use only one key")]
    [InlineData("MULTI\nINCR a\nHSET a f v\nEXEC\n", "send 'hset' outside it")]
    [InlineData("EVAL script 2 a b\n", "a script at level linearizable can use only one string key")]
    public void Transactions_and_scripts_of_several_keys_are_refused_at_linearizable(string lines, string why)
    {
        using var store = new TestStore();
        store.Send("CONSISTENCY linearizable\n");
        store.Send(lines).Split('\n')[^2].ShouldContain(why);
        store.Replica.Data.EntryCount.ShouldBe(0);
    }

    [Theory]
    [InlineData("MULTI\nINCR k\nEXEC\n", "ERR EXECABORT Transaction discarded because of: LOADING")]
    [InlineData("EVAL \"return 1\" 1 k\n", "ERR LOADING")]
    public void What_waits_for_the_voters_while_the_node_gives_up_its_data_is_not_executed(string lines, string error)
    {
        using var store = new TestStore();
        store.Send("CONSISTENCY linearizable\n");
        store.Send(lines);
        store.IsSuspended.ShouldBeTrue();
        store.Replica.Flush();
        store.ServerInfo.Loading = true;
        store.Resume().ShouldStartWith(error);
        store.Replica.Data.EntryCount.ShouldBe(0);
    }

    [Fact]
    public void Requests_behind_each_other_ask_the_voters_once_and_are_answered_alike_when_none_does()
    {
        using var store = new TestStore(settings: new ReplicaSettings { QuorumTimeoutMs = 1_000 });
        store.Send("CONSISTENCY quorum\n");
        store.Send("SET k v\nGET k\nMSET a 1 b 2\nPING\n").ShouldBeEmpty();
        store.IsSuspended.ShouldBeTrue();
        store.Replica.Flush();
        store.Resume().ShouldBeEmpty();
        store.Replica.Advance(TestStore.StartMs + 2_000);
        store.Replica.Tick();
        const string error = "ERR NOQUORUM needed replies from 1 of 1 voters, got: none; not applied\n";
        store.Resume().ShouldBe(error + error + error + "PONG\n");
        store.Replica.Data.EntryCount.ShouldBe(0);
    }

    [Theory]
    [InlineData("INCR k", true)]
    [InlineData("SET k v EX 9 nx", true)]
    [InlineData("HSETNX h f v", true)]
    [InlineData("LOCK l 1000", true)]
    [InlineData("EVAL script 1 k", true)]
    [InlineData("SET nx nx EX 9", false)]
    [InlineData("HSET h f v", false)]
    [InlineData("GET k", false)]
    public void The_level_of_conditionals_is_for_writes_that_depend_on_what_they_find(string line, bool asksVoters)
    {
        using var store = new TestStore();
        store.Send("CONSISTENCY CONDITIONAL linearizable\nCONSISTENCY\n")
            .ShouldBe("OK\n" + Shown("one", "one", "linearizable"));
        store.Send(line + "\n").ShouldNotStartWith("ERR");
        store.IsSuspended.ShouldBe(asksVoters);
    }

    [Fact]
    public void A_connection_has_the_level_of_its_user_until_it_chooses_one()
    {
        using var store = new TestStore();
        store.Send("ACL SETUSER bank on nopass ~* +@all consistency=quorum\n").ShouldBe("OK\n");
        store.Send("ACL LIST\n").ShouldContain("user bank on nopass consistency=quorum ~* ");
        store.Send("AUTH bank any\nCONSISTENCY\n").ShouldBe("OK\n" + Shown("quorum", "quorum"));
        store.Send("ACL SETUSER bank consistency=ALL\n");
        store.Send("CONSISTENCY\n").ShouldBe(Shown("all", "all"));
        store.Send("RESET\nCONSISTENCY READ one\nAUTH bank any\nCONSISTENCY\n").ShouldEndWith(Shown("one", "all"));
        store.Send("RESET\nCONSISTENCY\n").ShouldEndWith(Shown("one", "one"));
        store.Send("MULTI\nAUTH bank any\nEXEC\nCONSISTENCY\n").ShouldEndWith(Shown("all", "all"));
        store.Send("ACL SETUSER bank resetconsistency\n");
        store.Send("CONSISTENCY\n").ShouldBe(Shown("one", "one"));
        store.Send("ACL SETUSER bank consistency=two\n").ShouldEndWith($"level must be {Levels}\n");
    }

    private static string Shown(string read, string write, string? conditional = null) =>
        $"read\n{read}\nwrite\n{write}\nconditional\n{conditional ?? write}\n\n";
}
