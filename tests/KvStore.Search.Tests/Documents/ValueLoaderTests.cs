using KvStore.Search.Documents;

namespace KvStore.Search.Tests.Documents;

public sealed class ValueLoaderTests : DocumentTests
{
    [Theory]
    [InlineData(@"""x\ty""", "x\ty")]
    [InlineData("true,false", "1")]
    [InlineData("false", "0")]
    [InlineData("null,1", null)]
    [InlineData("2.0", "2")]
    [InlineData("0.1234567890123456", "0.1234567890123456")]
    [InlineData("""{"a":[1.0]}""", """{"a":[1.0]}""")]
    public void A_path_gives_its_first_match_or_in_dialect_3_an_array_of_all(string matches, string? first)
    {
        Run($"JSON.SET k $ [{matches}]");
        var load = new Load(IsWhole: false, [("$[*]", "v")]);

        Load("$.a", load).ShouldBe([("v", first)]);
        Load("$.a", load with { AllMatches = true }).ShouldBe([("v", $"[{matches}]")]);
    }

    [Fact]
    public void Absent_paths_invalid_ones_and_unknown_attributes_are_left_out()
    {
        Run("""JSON.SET k $ {"b":1}""");

        Load("$.a", new(IsWhole: true, [("$.a", "f"), ("$.[", "x"), ("b", "b"), ("$", "$")], AllMatches: true))
            .ShouldBe([("$", """[{"b":1}]""")]);
    }

    [Fact]
    public void A_whole_hash_comes_in_its_order_before_the_single_values()
    {
        var load = new Load(IsWhole: true, [("a", "f"), ("b", "b"), ("none", "x"), ("__key", "__key")]);
        Load("a", load).ShouldBeNull();
        Run("HSET k b 1.0 a x");

        Load("a", load).ShouldBe([("b", "1.0"), ("a", "x"), ("f", "x"), ("__key", "k")]);
    }

    [Fact]
    public void A_load_beyond_the_limit_is_refused()
    {
        Run($"HSET k a x b {new string('x', 1_000)}");

        Should.Throw<SearchException>(() => Load("a", new(IsWhole: true, []))).Message.ShouldContain("1000 bytes");
        Load("a", new(IsWhole: false, [("a", "a")])).ShouldBe([("a", "x")]);
    }

    [Fact]
    public void The_length_of_all_paths_is_bounded()
    {
        var load = new Load(IsWhole: false, [.. Enumerable.Repeat(("$." + new string('a', 60_000), "a"), 5)]);

        Should.Throw<SearchException>(() => Load("$.a", load)).Message.ShouldContain("262144 bytes");
    }

    private (string, string?)[]? Load(string indexedPath, Load load) =>
        new ValueLoader(Schema(path: indexedPath), load, maxBytes: 1_000).Read(Keyspace, "k", new());
}
