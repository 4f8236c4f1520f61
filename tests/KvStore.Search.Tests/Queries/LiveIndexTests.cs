namespace KvStore.Search.Tests.Queries;

public sealed class LiveIndexTests : SingleNodeSpec
{
    [Fact]
    public void A_query_finds_the_write_before_it_without_another_turn()
    {
        Client.Begin("HSET d1 t x", "FT.SEARCH i @t:{x}", "DEL d1", "FT.SEARCH i @t:{x}").IsWaiting.ShouldBeFalse();
        Cluster.Await(Client).ShouldBe("1 1 d1 t x 1 0");
    }

    [Fact]
    public void A_query_waits_for_a_build_without_a_tick()
    {
        Fill(5_000);
        Client.Begin("FT.CREATE j SCHEMA n NUMERIC", "FT.SEARCH j * LIMIT 0 0").IsWaiting.ShouldBeTrue();
        Cluster.Step();
        Client.AwaitLines().ShouldBe("OK 5000");
    }

    [Fact]
    public void An_index_that_is_behind_refuses_queries_but_counts_every_document()
    {
        Host.HoldsIndexing = true;
        Fill(3_000);
        Ask(CountAll).ShouldContain("INDEXING index 'i' has yet to read about 3000 keys");
        Ask("FT.INFO i").ShouldMatch("num_docs 3000 .* indexing 1 percent_indexed 0 ");
        Host.HoldsIndexing = false;
        Ask("FT.INFO i").ShouldMatch("num_docs 3000 .* indexing 0 percent_indexed 1 ");
    }

    [Fact]
    public void Writers_wait_for_an_index_that_is_far_behind()
    {
        Host.HoldsIndexing = true;
        Fill(1_100);
        foreach (var numbers in Enumerable.Range(0, 8_500).Chunk(100))
            Ask([.. numbers.Select(static n => $"HSET d{n:D1000} t x")]);
        Host.Tick(100);
        Ask("INFO replication").ShouldContain("write_window_awaits:(indexes)");

        Host.HoldsIndexing = false;
        Ask(CountAll).ShouldBe("9600");
        Ask("INFO replication").ShouldNotContain("(indexes)");
    }

    [Theory]
    [InlineData("PEXPIRE d1 500")]
    [InlineData("HPEXPIRE d1 500 FIELDS 1 t")]
    public void An_expiry_counts_before_any_command_or_sweep_has_found_it(string expiry)
    {
        Ask("HSET d1 t x n 1", expiry, "FT.SEARCH i @t:{x} LIMIT 0 0").ShouldBe("2 1 1");
        Cluster.Groups.Net.NowMs += 501;
        Ask("FT.SEARCH i @t:{x} LIMIT 0 0").ShouldBe("0");
    }

    [Fact]
    public void A_transaction_finds_its_own_writes()
    {
        Ask("HSET d1 t x", CountAll);
        Ask("MULTI", "DEL d1", "HSET d2 t x", "FT.SEARCH i @t:{x} NOCONTENT", "EXEC").ShouldEndWith("1 1 1 d2");
    }

    [Fact]
    public void A_transaction_ranks_its_own_writes_among_the_other_documents()
    {
        Fill(20);
        Ask("HSET d1 w \"rare and many other words\"", CountAll);
        Ask("MULTI", "HSET d2 w rare", "FT.SEARCH i rare NOCONTENT", "EXEC").ShouldEndWith("2 d2 d1");
        Ask("MULTI", "HSET d3 w \"rare rare\"", "FT.SEARCH i rare NOCONTENT", "EXEC").ShouldEndWith("3 d3 d2 d1");
    }

    [Fact]
    public void A_query_without_words_is_ordered_by_key() =>
        Ask("HSET d1 t x w \"long text\"", "HSET d2 t x", "HSET d3 t y", "FT.SEARCH i @t:{x|y} NOCONTENT")
            .ShouldEndWith("3 d1 d2 d3");

    [Theory]
    [InlineData("i")]
    [InlineData("unbuilt")]
    public void An_undone_transaction_leaves_no_trace_although_it_has_searched(string index)
    {
        Ask("HSET d1 t x", CountAll, "FT.CREATE unbuilt SCHEMA t TAG");
        Ask("MULTI", "DEL d1", "HSET d2 t x", $"FT.SEARCH {index} *", SearchCluster.Excess("d2"), "EXEC");
        Ask("EXISTS d2", $"FT.SEARCH {index} * NOCONTENT").ShouldBe("0 1 d1");
    }

    [Fact]
    public void A_value_that_cannot_be_indexed_is_stored_and_reported()
    {
        Ask("HSET d1 n many", CountAll, "HGET d1 n").ShouldBe("1 0 many");
        Ask("FT.INFO i").ShouldContain("hash_indexing_failures 1");
        Ask("INFO search").ShouldContain("search_errors_indexing_failures:1");
    }

    [Fact]
    public void No_name_repeats_in_INFO() => Client.Begin("INFO everything").AwaitRaw().Split('\n')
        .Select(static line => line.Split(':')).Where(static parts => parts.Length > 1)
        .Select(static parts => parts[0]).ShouldBeUnique();

    [Fact]
    public void Keys_of_other_databases_are_indexed_once_they_are_swapped_in() =>
        Ask("SELECT 1", "HSET d1 t x", CountAll, "SWAPDB 0 1", CountAll).ShouldBe("OK 1 0 OK 1");

    [Fact]
    public void An_added_field_covers_the_existing_documents() =>
        Ask("HSET d1 u x", CountAll, "FT.ALTER i SCHEMA ADD u TAG", "FT.SEARCH i @u:{x} NOCONTENT")
            .ShouldBe("1 1 OK 1 d1");

    [Theory]
    [InlineData("+ft.search|i ~da")]
    [InlineData("+ft.search ~da \"(+ft.search ~* db=1)\"")]
    [InlineData("+ft.search ~da \"(+ft.search|j ~*)\"")]
    public void Only_the_rules_for_this_index_and_its_database_show_keys(string rules)
    {
        Ask("HSET da t open", "HSET db t secret");
        Ask($"ACL SETUSER u on nopass {rules}", "AUTH u any").ShouldBe("OK OK");

        Ask("FT.SEARCH i * NOCONTENT").ShouldBe("1 da");
    }

    [Fact]
    public void A_user_neither_gets_nor_counts_keys_that_it_may_not_read()
    {
        Ask("HSET da t open", "HSET db t secret", "HSET dc n secret");
        Ask("ACL SETUSER u on nopass %R~da %W~* +@all \"(~* +get)\"", "AUTH u any").ShouldBe("OK OK");
        Ask("FT.SEARCH i * NOCONTENT", "FT.TAGVALS i t").ShouldBe("1 da open");
        Ask("FT.AGGREGATE i * GROUPBY 0 REDUCE COUNT 0 AS c").ShouldBe("1 c 1");
        Ask("FT.INFO i").ShouldContain("num_docs 1 ");
        Ask("FT.INFO i").ShouldNotMatch("secret| dc");
    }

    [Fact]
    public void Without_an_index_no_write_is_reported_and_no_memory_counted()
    {
        Fill(100);
        Ask("FT.DROPINDEX i");
        Cluster.Run(200);
        Cluster.Groups["n1"].Replica.Changes.HasListeners.ShouldBeFalse();
        Host.Service.Figures.ShouldBe(default);
    }
}
