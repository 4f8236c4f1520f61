using KvStore.Search.Tests.Queries;

namespace KvStore.Search.Tests.Language;

public sealed class ReturnedValueTests : SingleNodeSpec
{
    [Theory]
    [InlineData("1.0", "1")]
    [InlineData("-019.90", "-19.9")]
    [InlineData("+1.5E3", "1500")]
    [InlineData("0.30000000000000004", "0.30000000000000004")]
    [InlineData("0.12345678901234567890123", "0.12345678901234567890123")]
    [InlineData("9007199254740993", "9007199254740993")]
    [InlineData("-9007199254740993.0", "-9007199254740993.0")]
    [InlineData("-10000000000000000000", "-10000000000000000000")]
    [InlineData("-inf", "-inf")]
    public void RETURN_prints_a_number_in_its_usual_form_without_losing_a_digit(string stored, string returned)
    {
        Ask($"HSET d n {stored} t {stored}");

        Ask("FT.SEARCH i * RETURN 5 n t n AS m").ShouldBe($"1 d n {returned} t {stored} m {returned}");
        Ask("FT.SEARCH i *").ShouldBe($"1 d n {stored} t {stored}");
    }

    [Theory]
    [InlineData("", """2 a n 4 $ {"n":4} b $ {}""")]
    [InlineData("DIALECT 3", """2 a n [4] $ [{"n":4}] b $ [{}]""")]
    [InlineData("RETURN 1 $", """2 a $ {"n":4} b $ {}""")]
    [InlineData("NOCONTENT", "2 a b")]
    public void SORTBY_returns_its_field_before_a_whole_JSON_document(string options, string expected)
    {
        Ask("FT.CREATE j ON JSON SCHEMA $.n AS n NUMERIC", """JSON.SET a $ '{"n":4}'""", "JSON.SET b $ {}");

        Ask($"FT.SEARCH j * SORTBY n {options}").ShouldBe(expected);
    }

    [Theory]
    [InlineData("b NUMERIC", "b", "b 2.0 a X")]
    [InlineData("b AS c NUMERIC", "c", "c 2 a X b 2.0")]
    [InlineData("a AS c TEXT SORTABLE", "c", "c x a X b 2.0")]
    [InlineData("a AS b TAG", "b", "b 2.0 a X")]
    public void SORTBY_returns_its_field_first_and_hides_nothing_of_a_hash(string field, string name, string expected)
    {
        Ask($"FT.CREATE j SCHEMA {field}", "HSET k a X b 2.0");

        Ask($"FT.SEARCH j * SORTBY {name}").ShouldBe($"1 k {expected}");
    }
}
