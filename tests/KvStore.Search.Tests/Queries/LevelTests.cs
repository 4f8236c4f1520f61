using KvStore.Commands.Tests.Routing;

namespace KvStore.Search.Tests.Queries;

public sealed class LevelTests : IDisposable
{
    private const string Keys = "FT.SEARCH i * NOCONTENT";

    private readonly SearchCluster _cluster = new(TestGroups.OfDefaultGroup("n1", "n2", "n3"));

    public LevelTests()
    {
        _cluster.Run(2_000);
        Ask("n1", "all", "FT.CREATE i SCHEMA t TAG", "HSET a t x").ShouldBe("OK 1");
    }

    [Theory]
    [InlineData("leader")]
    [InlineData("quorum")]
    [InlineData("linearizable")]
    public void Every_node_finds_an_acknowledged_write(string level)
    {
        Ask("n1", level, "HSET b t x").ShouldBe("1");
        Ask("n3", level, Keys).ShouldBe("2 a b");
        _cluster.Connect("n2", level).Resp("MULTI", Keys, "EXEC").ShouldEndWith(":2 $1 a $1 b");
    }

    [Fact]
    public void A_leader_that_is_cut_off_answers_no_linearizable_query()
    {
        CutOff("n1");
        Ask("n1", "linearizable", Keys).ShouldContain("NOQUORUM");
    }

    [Fact]
    public void A_write_that_no_majority_has_stored_is_not_found()
    {
        CutOff("n1");
        var writer = _cluster.Connect("n1", "linearizable").Begin("MULTI", "HSET b t x", Keys, "EXEC");
        _cluster.Run(200);
        writer.IsWaiting.ShouldBeTrue();
        Ask("n1", "one", Keys).ShouldBe("1 a");
    }

    [Fact]
    public void The_next_leader_already_has_the_index()
    {
        _cluster.Run(200);
        _cluster.Hosts.ShouldAllBe(static host => host.Service.Figures.Documents == 1);
        _cluster.Groups.Net.Kill(_cluster.Groups["n1"].Replica);
        Ask("n3", "linearizable", Keys).ShouldBe("1 a");
    }

    [Fact]
    public void A_cursor_stays_on_the_node_of_its_client()
    {
        var first = Ask("n3", "linearizable", "HSET b t y", "FT.AGGREGATE i * SORTBY 1 @t WITHCURSOR COUNT 1");
        Ask("n3", "linearizable", $"FT.CURSOR READ i {first.Split(' ')[^1]}").ShouldContain("t y");
        Ask("n3", "linearizable", "MULTI", "FT.AGGREGATE i * WITHCURSOR", "EXEC").ShouldContain("not supported");
    }

    [Fact]
    public void An_uncommitted_flush_keeps_the_index_and_its_cursors()
    {
        var first = Ask("n1", "linearizable", "HSET b t y", "FT.AGGREGATE i * SORTBY 1 @t WITHCURSOR COUNT 1");
        CutOff("n1");
        _cluster.Connect("n1", "linearizable").Begin("MULTI", "FLUSHALL", Keys, "EXEC");
        _cluster.Run(300);
        Ask("n1", "one", Keys).ShouldBe("2 a b");
        Ask("n1", "one", $"FT.CURSOR READ i {first.Split(' ')[^1]}").ShouldContain("t y");
    }

    [Theory]
    [InlineData("leader")]
    [InlineData("linearizable")]
    public void A_flush_of_another_database_keeps_the_index_and_that_of_the_first_empties_it(string level)
    {
        Ask("n1", level, "SELECT 1", "SET k v", "FLUSHDB");
        Ask("n3", level, Keys).ShouldBe("1 a");

        Ask("n1", level, "FLUSHDB KEEPINDEXES");
        Ask("n3", level, Keys).ShouldBe("0");
    }

    [Fact]
    public void A_transaction_queries_the_index_that_it_creates()
    {
        _cluster.Connect("n3", "linearizable")
            .Resp("MULTI", "FLUSHALL", "FT.CREATE j SCHEMA t TAG", "FT.ALIASADD i j", "HSET b t x", Keys, "EXEC")
            .ShouldEndWith(":1 $1 b");
        Ask("n2", "linearizable", "FT._LIST", Keys).ShouldBe("j 1 b");
    }

    public void Dispose() => _cluster.Dispose();

    private string Ask(string node, string level, params string[] lines) =>
        _cluster.Ask(_cluster.Connect(node, level), lines);

    private void CutOff(string node) => _cluster.Groups.Net.Split(_cluster.Groups[node].Replica);
}
