using KvStore.Commands.Tests.Routing;

namespace KvStore.Commands.Tests.Connection;

public sealed class ConsistencyTests
{
    private const string Levels = "default, one, leader, quorum, all or linearizable";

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
    [InlineData("INCR k", true)]
    [InlineData("SET k v EX 9 nx", true)]
    [InlineData("HSETNX h f v", true)]
    [InlineData("LOCK l 1000", true)]
    [InlineData("EVAL \"INCR $1\" 1 k", true)]
    [InlineData("SET nx nx EX 9", false)]
    [InlineData("HSET h f v", false)]
    [InlineData("GET k", false)]
    public void The_level_of_conditionals_is_for_writes_that_depend_on_what_they_find(string line, bool asksVoters)
    {
        using var nodes = new TestNodes(scripts: static () => new TestScripts());
        nodes.Send(nodes.Follower, "CONSISTENCY CONDITIONAL linearizable\nCONSISTENCY\n")
            .ShouldBe("OK\n" + Shown("default", "default", "linearizable"));
        nodes.Lines(nodes.Follower, line).ShouldNotStartWith("ERR");
        nodes.Leader.Parts.Statistics.Counters.Linearizable.ShouldBe(asksVoters ? 1 : 0);
    }

    [Fact]
    public void A_connection_has_the_level_of_its_user_until_it_chooses_one()
    {
        using var store = new TestStore();
        store.Serve();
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

    [Fact]
    public void After_sending_the_report_back_two_followers_still_agree_on_who_added_a_field()
    {
        using var groups = TestGroups.OfDefaultGroup("n1", "n2", "n3");
        TestClient[] clients = [groups.Connect("n2"), groups.Connect("n3")];
        foreach (var client in clients)
            client.Lines($"CONSISTENCY {client.Lines("CONSISTENCY")}").ShouldBe("OK");

        Array.ForEach(clients, static client => client.Begin("HSET h f v"));

        clients.Select(static client => client.AwaitLines()).ShouldBe(["1", "0"], ignoreOrder: true);
    }

    private static string Shown(string read, string write, string? conditional = null) =>
        $"read\n{read}\nwrite\n{write}\nconditional\n{conditional ?? write}\n\n";
}
