using KvStore.Commands.Tests.Routing;

namespace KvStore.Search.Tests.Queries;

public sealed class LongQueryTests : SingleNodeSpec
{
    private const string FirstTwo = "FT.SEARCH i @t:{x} SORTBY n LIMIT 0 2 RETURN 1 n";

    [Theory]
    [InlineData("DEL d0", "9 d1 n 1 d2 n 2")]
    [InlineData("HSET d0 t y", "9 d1 n 1 d2 n 2")]
    [InlineData("HSET d0 n 99", "10 d1 n 1 d2 n 2")]
    [InlineData("HSET d1 n -1", "10 d1 n -1 d0 n 0")]
    public void A_page_stays_full_and_true_when_a_hit_changes_before_it_is_loaded(string write, string reply)
    {
        var slow = BeginSlow(FirstTwo);
        Ask(write);
        Host.HoldsQueries = false;
        Cluster.Await(slow).ShouldBe(reply);
    }

    [Fact]
    public void Other_clients_find_their_writes_while_a_long_query_reads_the_index()
    {
        var slow = BeginSlow(FirstTwo);
        Ask("HSET d1 t y", "HSET d20 t x n -1", FirstTwo).ShouldBe("0 2 10 d20 n -1 d0 n 0");
        slow.IsWaiting.ShouldBeTrue();
    }

    [Fact]
    public void A_long_query_goes_on_in_pages_if_writes_wait_for_it()
    {
        var slow = BeginSlow(FirstTwo + " TIMEOUT 60000");
        Host.Service.Runs.HitsPerPage = 3;
        Fill(2_000);
        Client.Begin(CountAll);
        Cluster.Run(2_000);
        Host.HoldsQueries = false;

        // One pass would have counted the ten documents that were indexed when it began.
        Cluster.Await(slow).ShouldBe("2000 d0 n 0 d1 n 1");
        Cluster.Await(Client).ShouldBe("2000");
    }

    [Fact]
    public void Overlapping_aggregations_let_writes_and_other_queries_pass()
    {
        Fill(2_000);
        Ask(CountAll);
        (Host.Service.Runs.HitsPerPage, Host.Service.Runs.StepsPerSlice, Cluster.Laziness) = (4, 1, 0.02);
        const string Sum = "FT.AGGREGATE i @t:{x} GROUPBY 1 @t REDUCE SUM 1 @n AS s TIMEOUT 600000";
        TestClient[] reports = [Cluster.Connect("n1").Begin(Sum), Cluster.Connect("n1").Begin(Sum)];

        for (var n = 1; n <= 10; n++)
            Ask($"HSET d{n} w new", "FT.SEARCH i new LIMIT 0 0").ShouldBe($"1 {n}");

        reports.ShouldAllBe(static report => report.IsWaiting);
        Cluster.Laziness = 0;
        reports.Select(Cluster.Await).ShouldBe(["1 t x s 1999000", "1 t x s 1999000"]);
    }

    [Fact]
    public void A_client_that_has_closed_its_direction_gets_its_reply()
    {
        var slow = BeginSlow(FirstTwo);
        (slow.Session.IsGone, Host.HoldsQueries) = (true, false);
        Cluster.Await(slow).ShouldBe("10 d0 n 0 d1 n 1");
    }

    [Fact]
    public void A_query_ends_at_its_time_limit() =>
        Cluster.Await(BeginSlow(FirstTwo + " TIMEOUT 300")).ShouldEndWith("ERR Timeout limit was reached (300 ms)");

    [Fact]
    public void A_query_fails_if_its_index_is_dropped()
    {
        var slow = BeginSlow(FirstTwo);
        Ask("FT.DROPINDEX i");
        Cluster.Await(slow).ShouldContain("Unknown index name");
    }

    private TestClient BeginSlow(string query)
    {
        Fill(10);
        Ask(CountAll).ShouldBe("10");
        var (client, runs) = (Cluster.Connect("n1"), Host.Service.Runs);
        (var steps, runs.StepsPerSlice, Host.HoldsQueries) = (runs.StepsPerSlice, 1, true);
        client.Begin(query).IsWaiting.ShouldBeTrue();
        runs.StepsPerSlice = steps;
        return client;
    }
}
