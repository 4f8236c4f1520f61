using KvStore.Search.Tests.Queries;

namespace KvStore.Search.Tests.Language;

public sealed class ParameterTests : SingleNodeSpec
{
    [Theory]
    [InlineData("t", "ann@example.org", "@t:{$p}", @"ann\@example\.org")]
    [InlineData("t", "ann@example.org", "@t:{$p*}", @"ann\@ex")]
    [InlineData("t", "ann@example.org", "@t:{*$p}", @"ple\.org")]
    [InlineData("t", @"\\host\_share", "@t:{$p}", @"\\host\_share")]
    [InlineData("t", @"\\host\_share", "@t:{$p}", @"\\\\host\\_share")]
    [InlineData("t", @"\\host\_share", "@t:{$p*}", @"\\ho")]
    [InlineData("t", "a.b x a.b", "@t:{$p x $p}", @"a\.b")]
    [InlineData("t", "under $5 $p.x $p", @"@t:{under $5 $p.x \$p}", "unused")]
    [InlineData("w", @"ann\-marie", "@w:$p", @"ann\-marie")]
    [InlineData("w", @"ann\-marie", "@w:$p*", @"ann\-m")]
    [InlineData("w", @"ann\-marie", "@w:%$p%", @"ann\-maria")]
    public void A_parameter_finds_its_value_with_or_without_escapes(
        string field, string stored, string query, string parameter)
    {
        Ask($"HSET d1 {field} {Quoted(stored)}", "HSET d2 t other w other");

        Find(query, parameter).ShouldBe("1 d1");
        Find($"-{query}", parameter).ShouldBe("1 d2");
    }

    [Theory]
    [InlineData("@t:{$p}")]
    [InlineData("@t:{w'$p'}")]
    [InlineData("@w:$p")]
    [InlineData("@w:w'$p'")]
    [InlineData("$p")]
    [InlineData("%''%")]
    [InlineData("''")]
    public void An_empty_parameter_matches_only_an_indexed_empty_value(string clause)
    {
        Ask("FT.CREATE e SCHEMA t TAG INDEXEMPTY w TEXT INDEXEMPTY", "HSET d1 t x", "HSET d2 t \"\" w \"\"");

        Find($"@t:{{x}} | {clause}", "").ShouldBe("1 d1");
        Find(clause, "", index: "e").ShouldBe("1 d2");
    }

    [Theory]
    [InlineData("+inf")]
    [InlineData("1e308")]
    public void A_radius_has_no_upper_bound(string radius)
    {
        Ask("FT.CREATE g SCHEMA g GEO", "HSET a g 180,0", "HSET b g -179,-85");
        Fill(50);

        Find("@g:[0 0 $p km]", radius, index: "g").ShouldBe("2 a b");
        Ask($"FT.SEARCH g * GEOFILTER g 0 0 {radius} m NOCONTENT").ShouldBe("2 a b");
    }

    private static string Quoted(string text) => $"\"{text.Replace(@"\", @"\\", StringComparison.Ordinal)}\"";

    private string Find(string query, string parameter, string index = "i") =>
        Ask($"FT.SEARCH {index} {Quoted(query)} NOCONTENT PARAMS 2 p {Quoted(parameter)} DIALECT 2");
}
