using KvStore.Search.Tests.Queries;

namespace KvStore.Search.Tests.Language;

public sealed class NamedDistanceTests : SingleNodeSpec
{
    private const string Vector = "VECTOR FLAT 6 TYPE UINT8 DIM 1 DISTANCE_METRIC L2";
    private const string NearX = "@x:[VECTOR_RANGE 9 $a]=>{$YIELD_DISTANCE_AS: dx}";
    private const string NearY = "@y:[VECTOR_RANGE 16 $a]=>{$YIELD_DISTANCE_AS: dy}";
    private const string Knn = $"({NearY})=>[KNN 2 @x $a AS dx]";

    public NamedDistanceTests() => Ask(
        $"FT.CREATE h SCHEMA x {Vector} y {Vector}", "HSET k1 x b y e", "HSET k2 x c y d", "HSET k3 x d y z",
        $"FT.CREATE j ON JSON SCHEMA $.x AS x {Vector} $.y AS y {Vector}",
        """JSON.SET k4 $ '{"x":[98],"y":[[101],[99]]}'""");

    [Theory]
    [InlineData(Knn, "", "2 k1 dx 1 dy 16 x b y e k2 dx 4 dy 9 x c y d")]
    [InlineData(Knn, "RETURN 3 dy AS e SORTBY dy", "2 k2 e 9 k1 e 16")]
    [InlineData(Knn, "SORTBY dy DESC LIMIT 1 1 NOCONTENT WITHSORTKEYS", "2 k2 #9")]
    [InlineData($"{NearX} {NearY}", "RETURN 2 dy dx SORTBY dy", "2 k2 dy 9 dx 4 k1 dy 16 dx 1")]
    [InlineData($"{NearX} | {NearY}", "RETURN 2 dx dy SORTBY dx DESC LIMIT 0 2", "3 k3 dx 9 k2 dx 4 dy 9")]
    public void A_search_returns_and_sorts_by_any_of_its_distances(string query, string options, string expected) =>
        Run("FT.SEARCH h", query, options).ShouldBe(expected);

    [Theory]
    [InlineData("APPLY @dx+@dy AS sum SORTBY 1 @sum", "2 dx 4 dy 9 sum 13 dx 1 dy 16 sum 17")]
    [InlineData("SORTBY 1 @dy WITHCURSOR", "2 dx 4 dy 9 dx 1 dy 16 0")]
    [InlineData("GROUPBY 0 REDUCE SUM 1 @dy AS sum", "1 sum 25")]
    public void An_aggregation_computes_with_all_distances(string steps, string expected) =>
        Run("FT.AGGREGATE h", $"{NearX} {NearY}", steps).ShouldBe(expected);

    [Fact]
    public void A_document_has_the_distance_of_its_nearest_vector() =>
        Run("FT.SEARCH j", Knn, "RETURN 2 dx dy").ShouldBe("1 k4 dx 1 dy 4");

    [Fact]
    public void The_number_of_distances_is_bounded() =>
        Run("FT.SEARCH h", string.Concat(Enumerable.Range(0, 17).Select(i => $"{NearX[..^1]}{i}}} ")), "")
            .ShouldContain("more than 16 distances");

    private string Run(string command, string query, string options) =>
        Ask($"{command} \"{query}\" PARAMS 2 a a DIALECT 2 {options}");
}
