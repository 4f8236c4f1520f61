using System.Text;
using KvStore.Commands.Values.Json;

namespace KvStore.Commands.Tests.Json;

public sealed class JsonPathTests
{
    private const string Shop = """
        {"max":2,"$a":0,"é-1":1,"it's":2,"all":[{"id":1,"s":"Ab"},{"id":2.0,"tags":["x","y"]},{"id":3,"s":null}]}
        """;

    [Theory]
    [InlineData("$a", "0")]
    [InlineData("$.é-1", "1")]
    [InlineData("""$.['it\'s', "max"]""", "2 2")]
    [InlineData("all[-1].id", "3")]
    [InlineData("$.all[::2].id", "1 3")]
    [InlineData("$.all[1:99999999999999999999].id", "2.0 3")]
    [InlineData("$..id", "1 2.0 3")]
    [InlineData("$.max[0].*", "")]
    [InlineData("$.all[?(@.id == $.max)].id", "2.0")]
    [InlineData("$.all[?(@.id<2 || @.id>=2 && @.s)].id", "1 3")]
    [InlineData("$.all[?!(@.s != null)].id", "3")]
    [InlineData("$.all[?(@.tags[*] > 'x')].id", "2.0")]
    [InlineData("""$.all[?(@.s =~ "(?i)^a\w")].id""", "1")]
    [InlineData("$.all[?(@.s =~ '(')]", "")]
    public void A_path_finds_its_matches_in_order(string path, string matches) => Find(Shop, path).ShouldBe(matches);

    [Theory]
    [InlineData("")]
    [InlineData("$..")]
    [InlineData("$['a")]
    [InlineData("$[::0]")]
    [InlineData("$[?(@.a==)]")]
    [InlineData("$.a b")]
    public void A_malformed_path_is_refused_with_its_position(string path) =>
        Should.Throw<JsonRefusedException>(() => Find(Shop, path)).Message.ShouldContain("position");

    [Theory]
    [InlineData("..*", 10, "steps")]
    [InlineData("[0,0]", 40, "steps")]
    [InlineData("[?$..*..*..*..*]", 40, "steps")]
    [InlineData("[?@", 10_000, "nests")]
    [InlineData(".a", 40_000, "longer")]
    public void The_work_of_a_path_is_bounded(string segment, int count, string limit)
    {
        var path = "$" + string.Concat(Enumerable.Repeat(segment, count));
        Should.Throw<JsonRefusedException>(() => Find(new string('[', 100) + new string(']', 100), path))
            .Message.ShouldContain(limit);
    }

    [Theory]
    [InlineData("^.{1,20000}$")]
    [InlineData("^(?=a)")]
    public void A_valid_pattern_that_cannot_be_run_is_refused(string pattern) =>
        Should.Throw<JsonRefusedException>(() => Find("""["a"]""", $"$[?!(@ =~ '{pattern}')]"))
            .Message.ShouldContain("regular expression");

    [Fact]
    public void A_plain_path_finds_the_same_match_without_the_parser()
    {
        const string Tricky =
            """{"\"a":"\\","":{},"ab":"],\"a\":{","a":[[],{"b":{},"a":[0]},"}"],"b":{"0":1,"a":null}}""";
        string[] steps = ["", ".a", ".b", ".0", "[0]", "[1]", "[2]", "[3]"];
        foreach (var path in from a in steps from b in steps from c in steps select $"${a}{b}{c}")
            FindPlain(Tricky, path).ShouldBe(Find(Tricky, path), path);
        foreach (var path in (string[])["", "a", "$a", "$.", "$..a", "$.a[-1]", "$.a[0", "$.a[]", "$.a[0,1]", "$.a:b"])
            FindPlain(Tricky, path).ShouldBeEmpty(path);
    }

    private static string FindPlain(string document, string path) =>
        Encoding.UTF8.GetString(PlainPath.Find(Encoding.UTF8.GetBytes(document), Encoding.UTF8.GetBytes(path), new()));

    private static string Find(string document, string path)
    {
        var budget = new JsonBudget();
        var root = CompactJson.Parse(Encoding.UTF8.GetBytes(document), budget);
        var found = PathParser.Parse(Encoding.UTF8.GetBytes(path), budget).Find(root);
        return string.Join(' ', found.Select(static item => Encoding.UTF8.GetString(item.Text.Span)));
    }
}
