using KvStore.Commands.Tests.Routing;

namespace KvStore.Search.Tests.Queries;

/// <summary>Aggregations between nodes, with pages of one hit and windows of 32 keys.</summary>
public sealed class PagedAggregationTests
{
    private static readonly int[] Numbers = [.. Enumerable.Range(100, 120)];

    private static readonly string[] Requests =
    [
        "* LOAD *",
        "* LOAD * LOAD 3 absent AS n FILTER @n>200",
        "@t:{t1|t2} LOAD 1 __key FILTER @n%7<3 APPLY @n*2 AS m",
        "* FILTER @n>150 LIMIT 3 40 FILTER @n%2",
        "* SORTBY 2 @n DESC LIMIT 5 50 LOAD *",
        "* LOAD 1 n LIMIT 7 33",
        "* SORTBY 1 @n LIMIT 500 50",
        "* LOAD 1 __key APPLY @n%5 AS n SORTBY 3 @t DESC @n MAX 70",
        "\"~@t:{t1}\" ADDSCORES LOAD 1 n SORTBY 2 @__score DESC MAX 50 DIALECT 2",
        "\"*=>[KNN 40 @v $p AS d]\" LOAD 1 n FILTER @d>1 PARAMS 2 p k DIALECT 2",
        "\"@v:[VECTOR_RANGE 30 $p]=>{$YIELD_DISTANCE_AS:d}\" LOAD 1 n PARAMS 2 p k DIALECT 2",
        "\"-@v:[VECTOR_RANGE 30 $p]\" LOAD 1 n PARAMS 2 p k DIALECT 2",
        "* GROUPBY 1 @t REDUCE TOLIST 1 @n REDUCE FIRST_VALUE 1 @n REDUCE FIRST_VALUE 3 @n BY @t REDUCE AVG 1 @n",
        "* GROUPBY 0 REDUCE COUNT 0",
    ];

    [Fact]
    public void Pages_from_several_groups_give_the_rows_of_one_node()
    {
        using var alone = Filled(new(groups: 1, replicas: 1));
        using var groups = Filled(new(replicas: 2));
        using var single = Filled(new(groups: 1, replicas: 2));
        foreach (var request in Requests)
        {
            var expected = alone.Ask(alone.Connect("g1-1"), $"FT.AGGREGATE i {request}");
            expected.ShouldMatch("^[1-9]", request);
            foreach (var level in (string[])["one", "leader", "linearizable"])
            {
                foreach (var (cluster, node) in new[] { (alone, "g1-1"), (groups, "g1-2"), (single, "g1-2") })
                {
                    var client = cluster.Connect(node, level);
                    cluster.Ask(client, $"FT.AGGREGATE i {request}").ShouldBe(expected, request);
                    ReadAll(cluster, client, request, static () => { }).ShouldBe(expected, request);
                }
            }
        }
    }

    [Theory]
    [InlineData("* LOAD 1 n", "one")]
    [InlineData("* SORTBY 1 @n MAX 999", "linearizable")]
    public void A_cursor_outlasts_a_leader_a_rebuilt_index_and_a_move(string request, string level)
    {
        using var cluster = Filled(new(replicas: 3));
        var events = new Queue<Action>(
        [
            () => cluster.Ask(cluster.Connect("g1-1", "all"), "DEL d200").ShouldBe("1"),
            () => Disturb(cluster, "restart"),
            () => Disturb(cluster, "move"),
            static () => { },
        ]);

        ReadAll(cluster, cluster.Connect("g1-2", level), request, () => events.Dequeue()())
            .ShouldBe("120" + string.Concat(Numbers.Where(n => n != 200).Select(n => $" n {n}")));
    }

    [Theory]
    [InlineData("restart")]
    [InlineData("move")]
    public void A_scan_begins_again_if_its_documents_get_other_ids(string disturbance)
    {
        using var cluster = Filled(new(replicas: 3));
        // The leader alone keeps gaps in its ids, as the others build their indexes again.
        cluster.Ask(cluster.Connect("g1-1", "all"), [.. Numbers[..60].Select(n => $"DEL d{n}")]);
        Restart(cluster, "g2-2");
        Restart(cluster, "g2-3");
        cluster["g1-2"].HoldsQueries = true;
        var client = cluster.Connect("g1-2", "leader")
            .Begin("FT.AGGREGATE i * GROUPBY 0 REDUCE SUM 1 @n AS s TIMEOUT 600000");
        cluster.Run(300);
        Disturb(cluster, disturbance);
        client.IsWaiting.ShouldBeTrue();
        cluster["g1-2"].HoldsQueries = false;

        cluster.Await(client).ShouldBe($"1 s {Numbers[60..].Sum()}");
    }

    [Fact]
    public void A_scan_begins_again_with_a_new_definition()
    {
        using var cluster = Filled(new(replicas: 1));
        cluster["g1-1"].HoldsQueries = true;
        var client = cluster.Connect("g1-1").Begin("FT.AGGREGATE i * SORTBY 2 @t @n MAX 1");
        cluster.Run(300);
        cluster.Ask(cluster.Connect("g1-1"), "HSET a t 9", "HSET b t 10", "FT.DROPINDEX i",
            "FT.CREATE i SCHEMA t NUMERIC n NUMERIC");
        cluster.Run(1_000);
        cluster["g1-1"].HoldsQueries = false;

        cluster.Await(client).ShouldBe("2 t 9");
    }

    [Fact]
    public void Transactions_and_scripts_read_a_cursor_over_other_groups()
    {
        using var cluster = Filled(new(replicas: 1));
        var client = cluster.Connect("g1-1");
        var id = cluster.Ask(client, "FT.AGGREGATE i * LOAD 1 n WITHCURSOR COUNT 1").Split(' ')[^1];

        cluster.Ask(client, "MULTI", $"FT.CURSOR READ i {id}", "EXEC").ShouldEndWith($"120 n 101 {id}");
        cluster.Ask(client, "DEL d102", $"FT.CURSOR READ i {id}").ShouldBe($"1 120 n 103 {id}");
        cluster.Ask(client, $"EVAL \"FT.CURSOR READ i {id} COUNT 500\" 0")
            .ShouldContain($":120{string.Concat(Numbers.Where(n => n > 103).Select(n => $" *2 $1 n $3 {n}"))} :0");
    }

    [Fact]
    public void A_cursor_with_no_time_for_a_copy_reads_windows_across_a_move()
    {
        using var cluster = Filled(new(replicas: 1));
        (cluster["g1-1"].Service.Runs.StepsPerSlice, cluster["g1-1"].HoldsQueries) = (1, true);
        var client = cluster.Connect("g1-1").Begin("FT.AGGREGATE i * LOAD 1 n TIMEOUT 4000 WITHCURSOR COUNT 1");
        cluster.Run(2_100);
        (cluster["g1-1"].Service.Runs.StepsPerSlice, cluster["g1-1"].HoldsQueries) = (50_000, false);
        var read = $"FT.CURSOR READ i {cluster.Await(client).Split(' ')[^1]} COUNT 60";

        cluster.Ask(client, "MULTI", read, "EXEC").ShouldContain("outside a transaction");
        cluster.Ask(client, read).ShouldStartWith($"120{RowsOf(Numbers[1..61])} ");
        Disturb(cluster, "move");
        cluster.Ask(client, read).ShouldBe($"120{RowsOf(Numbers[61..])} 0");
    }

    [Fact]
    public void A_client_cannot_send_a_fetch()
    {
        using var cluster = Filled(new(replicas: 1));
        cluster.Ask(cluster.Connect("g1-1"), "FT.AGGREGATE i * _FETCH x").ShouldContain("_FETCH is not supported");
        cluster.Ask(cluster.Connect("g1-1"), $"FT.AGGREGATE i * _FETCH \u0001aaaa{new string('\0', 8)} LOAD *")
            .ShouldMatch("^[^0-9]*Unknown argument.*_FETCH");
    }

    private static string RowsOf(IEnumerable<int> numbers) => string.Concat(numbers.Select(n => $" n {n}"));

    private static SearchCluster Filled(TestGroups groups)
    {
        var (cluster, random) = (new SearchCluster(groups), new Random(1));
        cluster.Run(2_000);
        var client = cluster.Connect("g1-1");
        cluster.Ask(client, $"FT.CREATE i {ScannedQuery.Schema}").ShouldBe("OK");
        cluster.Run(1_000);
        var shuffled = Numbers.OrderBy(_ => random.Next());
        cluster.Ask(client, [.. shuffled.Select(n => $"HSET d{n} t t{n % 3} n {n} v {(char)('a' + (n % 26))}")]);
        cluster.Run(1_000);
        foreach (var host in cluster.Hosts)
            host.Service.Runs.HitsPerPage = 1;
        return cluster;
    }

    private static void Disturb(SearchCluster cluster, string kind)
    {
        if (kind == "restart")
        {
            cluster.Groups["g2-1"].Replica.Leadership.IsLeading.ShouldBeTrue();
            Restart(cluster, "g2-1");
            return;
        }

        cluster.Groups.Cluster.Plan(0, "g2");
        cluster.Run(500);
        cluster.RunUntil(() => cluster.Groups.Cluster.IsAtRest);
    }

    private static void Restart(SearchCluster cluster, string node)
    {
        cluster.Groups.Cluster.Crash(cluster.Groups.Cluster[node])();
        var replica = cluster.Groups.Add(cluster.Groups.Cluster[node]);
        cluster.Groups[node].Store.ServerInfo.Loading = true;
        cluster.RunUntil(() => replica.Ready);
        cluster.Run(3_000);
    }

    // The count of the first reply, and the rows of all.
    private static string ReadAll(SearchCluster cluster, TestClient client, string request, Action betweenReads)
    {
        var page = cluster.Ask(client, $"FT.AGGREGATE i {request} WITHCURSOR COUNT 25").Split(' ');
        var words = page[..^1].ToList();
        while (page[^1] != "0")
        {
            betweenReads();
            page = cluster.Ask(client, $"FT.CURSOR READ i {page[^1]}").Split(' ');
            page[0].ShouldBe(words[0], string.Join(' ', page));
            page[^1].ShouldMatch("^[0-9]+$", string.Join(' ', words));
            words.AddRange(page[1..^1]);
        }

        return string.Join(' ', words);
    }
}
