using KvStore.Search.Language;
using static KvStore.Search.Tests.Language.Sample;

namespace KvStore.Search.Tests.Language;

public sealed class QueryParserTests
{
    [Theory]
    [InlineData("*", "all")]
    [InlineData("", "or()")]
    [InlineData("x y | z w", "or(and(x y) and(z w))")]
    [InlineData("x, y & z!", "and(x y z)")]
    [InlineData("The x -of (a|an)", "x")]
    [InlineData("the", "or()")]
    [InlineData("x\\-y -5 3.14 4x", "and(x-y -5 3.14 4x)")]
    [InlineData("@t:\"X of y\"", "phrase0(t:=x t:=y)")]
    [InlineData("@t|u:x @u:(y|-z)", "and(x or(u:y not(u:z)))")]
    [InlineData("x* *y *z* %%w%%", "and(=Prefix<x> =Suffix<y> =Infix<z> =Fuzzy2<w>)")]
    [InlineData("x ~-\"y\" ~z", "and(x optional(not(=y)) optional(z))")]
    [InlineData("@c:{ New York | a\\|b\\  | the | x* | y\\* }", "or({New York} {a|b } {the} {Prefix<x>} {y*})")]
    [InlineData("@c:{me@x.org|\"a}'b\"|\"\"}", "or({me@x.org} {a}'b} {})")]
    [InlineData("@c:({x}|{y})", "or({x} {y})")]
    [InlineData("@n:[-inf +INF] @n:[1E+3]", "and([-∞ ∞] [1000 1000])")]
    [InlineData("@n:[(1 (2]", "[1.0000000000000002 1.9999999999999998]")]
    [InlineData("@n:[(inf inf]", "[1 0]")]
    [InlineData("@g:[-1.5 2 3 KM]", "circle(-1.5 2 3000)")]
    [InlineData("( (-@c:{x}) ((@n:[1 2]) | (@t:y)) )", "and(not({x}) or([1 2] t:y))")]
    [InlineData("(-(@t:x) (@u:y))", "and(not(t:x) u:y)")]
    [InlineData("(-(@t:x) | (@u:y))", "or(not(t:x) u:y)")]
    [InlineData("@t:(x y) => { $weight: 0.5; $slop: 2; $inorder: true; } z", "and(phrase2(t:x t:y)^0.5 z)")]
    public void All_dialects_agree_on_the_basic_syntax(string query, string expected)
    {
        for (var dialect = 1; dialect <= 4; dialect++)
            Parse(query, $"DIALECT {dialect}").ShouldBe(expected);
    }

    [Theory]
    [InlineData("-x y", "not(and(x y))", "and(not(x) y)")]
    [InlineData("-x -y", "and(not(x) not(y))", "and(not(x) not(y))")]
    [InlineData("-@c:{x} @c:{y}", "not(and({x} {y}))", "and(not({x}) {y})")]
    [InlineData("~x -y", "optional(and(x not(y)))", "and(optional(x) not(y))")]
    [InlineData("@t:x y @u:z", "and(t:x t:y u:z)", "and(t:x y u:z)")]
    [InlineData("@t:x|y", "or(t:x t:y)", "or(t:x y)")]
    [InlineData("x y | \"z\" w", "and(or(and(x y) =z) w)", "or(and(x y) and(=z w))")]
    [InlineData("x | -\"y\" z", "or(x not(and(=y z)))", "or(x and(not(=y) z))")]
    [InlineData("@c:{x} @c:{y} | @c:{z}", "and({x} or({y} {z}))", "or(and({x} {y}) {z})")]
    [InlineData("(@t:'x y')", "and(t:x t:y)", "phrase0(t:=x t:=y)")]
    public void Dialect_1_has_its_own_precedence(string query, string first, string later)
    {
        Parse(query, "DIALECT 1").ShouldBe(first);
        Parse(query).ShouldBe(later);
    }

    [Theory]
    [InlineData("(*)", "all")]
    [InlineData("$odd @c:{$odd|$two*}", "and(x}|y* or({x}|y*} {Prefix<2>}))")]
    [InlineData("@n:[-$two -$minus]", "[-2 3]")]
    [InlineData("@n==1 | @n != $two | @n>=-1 | @n<=1", "or([1 1] not([2 2]) [-1 ∞] [-∞ 1])")]
    [InlineData("@n>0 @n<0", "and([5E-324 ∞] [-∞ -5E-324])")]
    [InlineData("-ismissing(@c)", "not(missing(c))")]
    [InlineData("@v:[VECTOR_RANGE $two $blob]", "within(2 0.01 False)")]
    [InlineData("@v:[vector_range .5 $blob]=>{$YIELD_DISTANCE_AS: d; $EPSILON: 1} x", "and(within(0.5 1 True) x)")]
    [InlineData("@t:x=>[KNN 1 @v $blob]", "t:x")]
    public void Newer_syntax_asks_for_dialect_2(string query, string expected)
    {
        Parse(query).ShouldBe(expected);
        Refusal(() => Parse(query, "DIALECT 1")).ShouldEndWith("needs DIALECT 2");
    }

    [Theory]
    [InlineData("w'x?\\*' @c:{w'*y'} @t:''", "", "and(=Wildcard<x?\\*> {Wildcard<*y>} t:=)")]
    [InlineData("@none:{x} @t:[1 2] @c:y", "DIALECT 1", "and(or() or() :y)")]
    [InlineData("the x", "VERBATIM NOSTOPWORDS LANGUAGE English", "and(=the =x)")]
    [InlineData("x @t:y", "INFIELDS 1 u", "and(u:x :y)")]
    [InlineData("x @c:{z} y", "SLOP 1", "and(near1(x y) {z})")]
    [InlineData("x y", "INORDER", "phrase1000000000(x y)")]
    [InlineData("x", "FILTER n 1 +inf GEOFILTER g 1 2 3 m INKEYS 2 k l", "and(x [1 ∞] circle(1 2 3) keys(k l))")]
    [InlineData("(x y)=>{$slop: 1}", "INORDER", "phrase1(x y)")]
    [InlineData("(x y)=>{$inorder: true}", "SLOP 2", "phrase2(x y)")]
    [InlineData("(x y)=>{$inorder: false}", "INORDER", "near1000000000(x y)")]
    [InlineData("@c:{w'$odd'}", "", "{Wildcard<x}|y*>}")]
    [InlineData("x -z ~z y", "SLOP 1", "and(near1(x y) not(z) optional(z))")]
    public void Options_shape_the_query(string query, string options, string expected) =>
        Parse(query, options).ShouldBe(expected);

    [Theory]
    [InlineData("(x", "Syntax error at offset 2")]
    [InlineData("x) y", "Syntax error at offset 1 near ') y'")]
    [InlineData("x |", "expected a word")]
    [InlineData("\"x", "not closed")]
    [InlineData("@c:{x|}", "expected a tag")]
    [InlineData("@n:[1 nan]", "must be numbers")]
    [InlineData("@g:[181 0 1 m]", "longitude")]
    [InlineData("@g:[0 90 600 km]", "latitude")]
    [InlineData("@t:(@n:[1 2])", "Syntax error")]
    [InlineData("x @none:y", "Unknown field at offset 2 near none")]
    [InlineData("@t:{x}", "expected one TAG field")]
    [InlineData("@c:x", "expected a TEXT field")]
    [InlineData("@u:\"\"", "Use `INDEXEMPTY` in field creation")]
    [InlineData("ismissing(@t)", "INDEXMISSING")]
    [InlineData("$none", "No such parameter `none`")]
    [InlineData("x=>{$phonetic: true}", "PHONETIC on this clause is not supported")]
    [InlineData("(x (y|z))=>{$slop: 1}", "SLOP")]
    [InlineData("(x=>[KNN 1 @v $blob]) y", "expected ')'")]
    [InlineData("*=>[KNN 1 @v $two]", "blob size (1)")]
    [InlineData("*=>[KNN 1 @v $nan]", "NaN")]
    [InlineData("*=>[KNN 1000001 @v $blob]", "from 0 to 1000000")]
    [InlineData("*=>[KNN 1 @v $blob AS n]", "already exists")]
    [InlineData("*=>[KNN 1 @v $blob SEARCH_WINDOW_SIZE 1]", "SEARCH_WINDOW_SIZE")]
    [InlineData("(@v:[VECTOR_RANGE 1 $blob]=>{$yield_distance_as: d})=>[KNN 1 @v $blob AS d]", "more than once")]
    public void A_bad_query_is_refused_with_its_reason(string query, string reason) =>
        Refusal(() => Parse(query)).ShouldContain(reason);

    [Theory]
    [InlineData("(", 100_000, "deeper than 128")]
    [InlineData("-", 100_000, "deeper than 128")]
    [InlineData("@t:", 100_000, "deeper than 128")]
    [InlineData("x|", QueryParser.MaxClauses, "more than 10000 clauses")]
    [InlineData("x", QueryScanner.MaxBytes, "longer than 1048576")]
    public void A_query_is_bounded(string part, int count, string reason) =>
        Refusal(() => Parse(string.Concat(Enumerable.Repeat(part, count)) + "x", "DIALECT 1")).ShouldContain(reason);

    [Theory]
    [InlineData("@a.b:{x}")]
    [InlineData("@a\\.b:{x}")]
    public void A_dot_in_a_field_name_needs_no_escape(string query) =>
        Request(query, "", Create("SCHEMA a TAG a.b TAG")).Selection.Query
            .ShouldBeOfType<Query.Tag>().Field.Name.ShouldBe("a.b");

    [Fact]
    public void A_parameter_counts_towards_the_length_each_time_it_is_used()
    {
        string[] options = ["DIALECT", "2", "PARAMS", "2", "p", new('x', QueryScanner.MaxBytes / 2)];
        Should.NotThrow(() => SearchRequest.Parse(Schema, ["FT.SEARCH", "i", "$p", .. options]));
        Refusal(() => SearchRequest.Parse(Schema, ["FT.SEARCH", "i", "$p $p", .. options])).ShouldContain("longer");
    }
}
