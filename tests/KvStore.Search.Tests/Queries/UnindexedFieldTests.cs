namespace KvStore.Search.Tests.Queries;

public sealed class UnindexedFieldTests : SingleNodeSpec
{
    [Fact]
    public void A_long_document_is_not_read_again()
    {
        Ask($"HSET d1 w {new string('x', 50_000)}", CountAll);
        Host.HoldsIndexing = true;
        Ask("HINCRBY d1 views 1", CountAll).ShouldBe("1 1");
        Ask("HINCRBY d1 n 1", CountAll).ShouldContain("INDEXING");
    }

    [Fact]
    public void It_can_be_the_first_and_the_last_field_of_a_document() =>
        Ask("HSET d1 u 1", CountAll, "HDEL d1 u", CountAll).ShouldBe("1 1 1 0");

    [Fact]
    public void A_document_expires_with_the_field_that_outlives_a_deleted_one()
    {
        Ask("HSET d1 a 1 b 1", "HPEXPIRE d1 500 FIELDS 1 b", CountAll, "HDEL d1 a", CountAll).ShouldBe("2 1 1 1 1");
        Cluster.Groups.Net.NowMs += 501;
        Ask(CountAll).ShouldBe("0");
    }

    [Theory]
    [InlineData("HSET d1 u 1 t y")]
    [InlineData("HSET d1 t y u 1")]
    [InlineData("HSET d1 u 1", "HSET d2 u 1", "HSET d1 t y", "HSET d1 u 2")]
    public void It_hides_no_write_to_an_indexed_field(params string[] writes) =>
        Ask(["HSET d1 t x", CountAll, .. writes, "FT.SEARCH i @t:{y} NOCONTENT"]).ShouldEndWith("1 d1");

    [Fact]
    public void The_fields_of_the_filter_and_the_score_count_as_indexed()
    {
        const string Query = "FT.SEARCH j word NOCONTENT";
        Ask("FT.CREATE j FILTER @shown==1 SCORE_FIELD rank SCHEMA w TEXT");
        Ask("HSET a w word shown 1", "HSET b w word shown 1", Query).ShouldEndWith("2 a b");
        Ask("HSET a rank 0.1", Query, "HSET b shown 0", Query).ShouldBe("1 2 b a 0 1 a");
    }
}
