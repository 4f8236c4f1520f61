using KvStore.Protocol.Resp;
using static KvStore.Search.Tests.Language.Sample;

namespace KvStore.Search.Tests.Language;

public sealed class SearchRequestTests
{
    private const string Knn = "*=>[KNN 1 @v $blob]";

    private static readonly Hits Found =
        new(7, [new("kÿ") { Score = 1.5, Distance = 0.25, SortNumber = 3, Values = [("t", "é")] }]);

    [Theory]
    [InlineData("", "*3 :7 kÿ *4 __v_score 0.25 t é")]
    [InlineData("RETURN 1 t", "*3 :7 kÿ *2 t é")]
    [InlineData("RETURN 4 t __v_score AS d", "*3 :7 kÿ *4 d 0.25 t é")]
    [InlineData("RETURN 0", "*2 :7 kÿ")]
    [InlineData("NOCONTENT WITHSCORES WITHSORTKEYS SORTBY n", "*4 :7 kÿ 1.5 #3")]
    [InlineData("NOCONTENT WITHSORTKEYS SORTBY __v_score", "*3 :7 kÿ #0.25")]
    public void A_RESP2_reply_has_the_requested_parts(string options, string expected) =>
        Reply(ReplyFormat.Resp2, Request(Knn, options).Answer(Found, new())).ShouldBe(expected);

    [Fact]
    public void A_RESP3_reply_is_a_map() =>
        Reply(ReplyFormat.Resp3, Request("x", "WITHSCORES").Answer(Found, new())).ShouldBe(
            "%5 +attributes *0 +format +STRING +results *1 %4 +id kÿ +score ,1.5 +extra_attributes %1 t é "
            + "+values *0 +total_results :7 +warning *0");

    [Theory]
    [InlineData("* => [KNN $two @v $blob EF_RUNTIME 50 HYBRID_POLICY BATCHES BATCH_SIZE 9 AS d]")]
    [InlineData("(*)=>[knn 2 @v $blob]=>{$ef_runtime: 50; $yield_distance_as: d}")]
    public void KNN_takes_its_attributes_in_either_place(string query)
    {
        var selection = Request(query, "SORTBY d DESC").Selection;
        (selection.Nearest!.Count, selection.Nearest.Ef).ShouldBe((2, 50));
        selection.Nearest.Vector.ShouldBe("abcd"u8.ToArray());
        selection.Order.ShouldBe(new(OrderKind.Distance, IsDescending: true));
    }

    [Theory]
    [InlineData("", "Score 0 10 True")]
    [InlineData("SORTBY @n ASC LIMIT 5 20", "Field 5 25 False")]
    [InlineData("SORTBY n WITHSCORES SCORER BM25STD", "Field 0 10 True")]
    [InlineData("LIMIT 0 0", "Key 0 0 False")]
    public void A_page_is_scored_only_if_the_scores_are_used(string options, string expected)
    {
        var selection = Request("x", options).Selection;
        $"{selection.Order.Kind} {selection.Offset} {selection.Limit} {selection.NeedsScores}".ShouldBe(expected);
    }

    [Fact]
    public void RETURN_resolves_names_to_paths()
    {
        Request("*", "RETURN 5 n n other AS o").Selection.Load.Values.ShouldBe([("num", "n"), ("other", "o")]);
        var load = Request("*", "RETURN 3 a other $.b DIALECT 3", Create("ON JSON SCHEMA $.a AS a TAG"))
            .Selection.Load;
        load.Values.ShouldBe([("$.a", "a"), ("$.b", "$.b")]);
        (load.IsWhole, load.AllMatches).ShouldBe((false, true));
    }

    [Theory]
    [InlineData("SCORER HAMMING", "ERR SCORER HAMMING is not supported")]
    [InlineData("withpayloads", "ERR WITHPAYLOADS is not supported")]
    [InlineData("LANGUAGE klingon", "ERR LANGUAGE klingon")]
    [InlineData("WHAT", "Unknown argument `WHAT`")]
    [InlineData("LIMIT 2147483647 1", "ERR LIMIT exceeds maximum of 1000000")]
    [InlineData("LIMIT -1 1", "Bad arguments for LIMIT")]
    [InlineData("RETURN 2 t", "Bad arguments for RETURN")]
    [InlineData("DIALECT 5", "Bad arguments for DIALECT")]
    [InlineData("FILTER t 1 2", "Bad arguments for FILTER")]
    [InlineData("SORTBY none", "Property `none` not loaded nor in schema")]
    public void A_bad_option_is_refused_by_name(string options, string error) =>
        Refusal(() => Request("*", options)).ShouldStartWith(error);
}
