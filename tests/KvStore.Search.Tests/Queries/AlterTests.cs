namespace KvStore.Search.Tests.Queries;

public sealed class AlterTests : SingleNodeSpec
{
    private const string Alter = "FT.ALTER i SCHEMA ADD n AS m NUMERIC";
    private const string CountNew = "FT.SEARCH i \"@m:[0 +inf]\" LIMIT 0 0";

    [Theory]
    [InlineData("FT.SEARCH i @t:{y} NOCONTENT SORTBY n", "1 d1")]
    [InlineData("FT.TAGVALS i t", "x y")]
    [InlineData("FT.AGGREGATE i @t:{y} GROUPBY 0 REDUCE SUM 1 @m AS s", "1 s 1")]
    public void The_old_fields_answer_with_the_latest_write_while_a_new_one_is_built(string query, string reply)
    {
        Fill(6_000);
        Ask(CountAll, Alter);
        var waiting = Cluster.Connect("n1").Begin(CountNew);
        Client.Begin("HSET d1 t y", query);
        for (var random = new Random(1); Client.IsWaiting;)
            Host.TryStep(random).ShouldBeTrue();
        (Cluster.Await(Client), waiting.IsWaiting).ShouldBe(($"0 {reply}", true));
        Cluster.Await(waiting).ShouldBe("6000");
    }

    [Theory]
    [InlineData(CountNew, "3000")]
    [InlineData("FT.SEARCH i \"-@m:[0 +inf]\" LIMIT 0 0", "0")]
    [InlineData("FT.SEARCH i * NOCONTENT SORTBY m DESC LIMIT 0 3", "3000 d2999 d2998 d2997")]
    [InlineData("FT.AGGREGATE i * SORTBY 2 @m DESC MAX 2", "3000 m 2999 m 2998")]
    [InlineData("FT.AGGREGATE i * SORTBY 1 @m LIMIT 2998 999999 WITHCURSOR", "3000 m 2998 m 2999 0")]
    [InlineData("FT.SEARCH i x LIMIT 0 0", "3000")]
    public void A_query_of_a_new_field_has_no_partial_result(string query, string reply)
    {
        Fill(3_000);
        Ask(CountAll, Alter, CountAll, "FT.ALTER i SCHEMA ADD t AS u TEXT", query).ShouldEndWith($"OK {reply}");
    }

    [Fact]
    public void A_transaction_can_use_a_new_field_before_the_scan_has_found_a_key()
    {
        Fill(3_000);
        Ask("FT.CREATE j PREFIX 1 none SCHEMA t TAG", "FT.SEARCH j *");
        Ask("FT.ALTER j SCHEMA ADD u TAG n NUMERIC", "MULTI", "FT.SEARCH j \"@n:[0 9]\"", "EXEC").ShouldEndWith("D 0");
    }

    [Fact]
    public void The_words_of_one_large_document_are_stemmed_on_another_thread()
    {
        var words = string.Join(',', Enumerable.Range(0, 2_000));
        Ask("FT.CREATE j PREFIX 1 e SCHEMA w TEXT NOSTEM", $"HSET e1 w {words}", "FT.SEARCH j * LIMIT 0 0");
        // The deletion is in the batch that adds the field, so that batch is cheap to read.
        Host.HoldsIndexing = true;
        Client.Begin("MULTI", "DEL e1", "FT.ALTER j SCHEMA ADD u TEXT", "EXEC", "FT.SEARCH j @u:x");
        for (var (random, steps) = (new Random(1), 0); steps < 100; steps++)
            Host.TryStep(random);
        Client.IsWaiting.ShouldBeTrue();
        Host.HoldsIndexing = false;
        Cluster.Await(Client).ShouldEndWith("OK 0");
    }

    [Fact]
    public void A_transaction_can_use_the_field_that_it_adds()
    {
        Ask("HSET d1 n 1", CountAll);
        Ask("MULTI", "HSET d2 n 2", Alter, CountNew, "EXEC", CountNew).ShouldEndWith("1 OK 2 2");
    }

    [Theory]
    [InlineData("PREFIX 1 e", "0")]
    [InlineData("PREFIX 1 d FILTER @n>1", "0")]
    [InlineData("ON JSON PREFIX 1 d", "0")]
    public void An_index_that_is_created_again_with_other_options_keeps_no_document(string options, string count) =>
        Ask("HSET d1 n 1", CountAll, "FT.DROPINDEX i", $"FT.CREATE i {options} SCHEMA t TAG n NUMERIC w TEXT u TAG",
            CountAll).ShouldBe($"1 1 OK OK {count}");
}
