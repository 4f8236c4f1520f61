using KvStore.Search.Expressions;

namespace KvStore.Search.Tests.Expressions;

public sealed class ExpressionTests
{
    private static readonly string[] Names = ["n", "s", "t", "a-b", "none"];

    // The time is Thursday, 2024-02-29 13:05:09.
    private static readonly Value[] Row = [7, "Banana", 1709211909, "10", default];

    [Theory]
    [InlineData("1 + 2 * 3; (1+2)*3; 8-2-1; 2^3^2; -2^2; -@n % 4; 1e+2/.5", "7; 9; 5; 512; 4; -3; 200")]
    [InlineData("1/3; 1/0; -inf; 0/0; 1e-5; 1e19", "0.333333333333; inf; -inf; nan; 1e-05; 1e+19")]
    [InlineData("637387878524969984 * 10", "6373878785249699840")]
    [InlineData(@"@a\-b > 9; @a\-b > '9'; @s == 1; @s != 1; @n <= 7; @n >= 8; NULL == NULL", "1; 0; 0; 1; 1; 0; 1")]
    [InlineData("1 || 0 && 0; !@n == 1; !0 && 0; 0 && @s + 1; case(@n, 'y', @s + 1); !''", "1; 1; 0; 0; y; 1")]
    [InlineData("@none + 1; upper(@none); @none != 1; exists(@none); EXISTS(@n)", "missing; missing; 0; 0; 1")]
    [InlineData("abs(-2); ceil(1.2); floor(1.8); log(exp(2)); log2(8); sqrt(9); abs(@s)", "2; 2; 1; 2; 3; 3; nan")]
    [InlineData("upper('aé'); lower(@s); lower(1); strlen(to_str(12)); to_number('1.0')", "Aé; banana; null; 2; 1")]
    [InlineData("startswith(@s, 'Ba'); contains(@s, 'ana'); contains(@s, ''); contains(@s, 'x')", "1; 2; 7; 0")]
    [InlineData("substr(@s, 1, 2); substr(@s, -2, inf); substr(@s, -inf, -1)", "an; na; Banan")]
    [InlineData("""format("%s: %s%% %s", @s, @n, NULL); 'it\'s'""", "Banana: 7% (null); it's")]
    [InlineData("split(' a, b,,c '); split('_a/b_:_', '/:', '_')", "[a b c]; [a b]")]
    [InlineData("timefmt(@t); timefmt(@t, '%a %b %j %I%p'); year(1e30)", "2024-02-29T13:05:09Z; Thu Feb 060 01PM; null")]
    [InlineData("@t - minute(@t); @t - hour(@t); @t - day(@t); (day(@t) - month(@t)) / 86400", "9; 309; 47109; 28")]
    [InlineData("dayofweek(@t); dayofmonth(@t); dayofyear(@t); monthofyear(@t); year(@t)", "4; 29; 59; 1; 2024")]
    [InlineData("parsetime(timefmt(@t), '%FT%TZ') - @t; parsetime('19700102', '%Y%m%d')", "0; 86400")]
    [InlineData("parsetime('x', '%F'); timefmt(parsetime('3:04', '%R'))", "null; 1899-12-31T03:04:00Z")]
    [InlineData("parsetime('2024-03-05T10:20:30Z', '%Y-%m-%d'); year(parsetime('01/01/55', '%D'))", "1709596800; 2055")]
    [InlineData("parsetime('1970-1-1 +02:00', '%F%z'); parsetime('1969 366', '%Y %j')", "0; 0")]
    [InlineData("timefmt(@t, '%U %-m %^a %Q'); timefmt(0, ''); timefmt(0, '%9999999999d')", "08 2 THU %Q; null; null")]
    [InlineData("timefmt(-0.5, '%Y'); year(-0.5); hour(-1); year(@t * 1000)", "1970; 1969; -3600; 56132")]
    [InlineData("geodistance('0,0', '0, 1'); geodistance(0, 0, '1,0'); geodistance(@s, 1)", "111226.3; 111226.3; nan")]
    public void An_expression_has_its_value(string texts, string values) =>
        string.Join("; ", texts.Split(';').Select(text => Show(Evaluate(text)))).ShouldBe(values);

    [Theory]
    [InlineData("", "Syntax error at offset 0")]
    [InlineData("1 = 1", "Syntax error at offset 2 near '= 1'")]
    [InlineData("(1", "Syntax error")]
    [InlineData("'a", "Syntax error")]
    [InlineData("n", "Unknown symbol 'n'")]
    [InlineData("sin(1)", "Unknown function name 'sin'")]
    [InlineData("abs()", "arguments for function 'abs'")]
    [InlineData("matched_terms()", "matched_terms is not supported")]
    [InlineData("format('%s')", "Not enough arguments")]
    [InlineData("@s * 2", "Could not convert")]
    public void A_bad_expression_is_refused(string text, string error) =>
        Should.Throw<SearchException>(() => Evaluate(text)).Message.ShouldContain(error);

    [Theory]
    [InlineData("(", "levels deep")]
    [InlineData("!", "levels deep")]
    [InlineData("-", "levels deep")]
    [InlineData("1^", "levels deep")]
    [InlineData("abs(", "levels deep")]
    [InlineData("1000+", "bytes")]
    public void Depth_and_length_are_bounded(string part, string error) =>
        A_bad_expression_is_refused(string.Concat(Enumerable.Repeat(part, 4000)) + "1", error);

    [Fact]
    public void A_long_chain_of_operators_is_not_deep() =>
        Show(Evaluate(string.Join('+', Enumerable.Repeat(1, 8000)))).ShouldBe("8000");

    [Fact]
    public void A_quadratic_search_uses_up_the_budget() => Should.Throw<TimeoutException>(() =>
        Evaluate($"contains('{new string('a', 10_000)}', '{new string('a', 5000)}')"));

    [Fact]
    public void A_filter_types_values_by_the_schema_and_is_false_where_it_fails()
    {
        var filter = Expression.Parse("@a < @b && @a * 2");
        var schema = new IndexSchema("i", [new Field(0, "a", "a", FieldType.Numeric)]);

        filter.Properties.ShouldBe(["a", "b"]);
        filter.IsTrue(name => name == "a" ? "9" : "10", new(), schema).ShouldBeTrue();
        filter.IsTrue(name => name, new()).ShouldBeFalse();
        filter.IsTrue(_ => null, new()).ShouldBeFalse();
    }

    [Trait("Category", FuzzRuns.Category)]
    [Fact]
    public void Random_and_mutated_expressions_are_evaluated_or_refused()
    {
        var random = new Random(63);
        var atoms = "@n @s @t @none 0 -1 1e300 -inf 0/0 -62135596800 NULL '' '1,2' '%s' '%G%V%z' '%y%Z' '\\\\'";
        var functions = "abs case contains exists format geodistance month parsetime split substr timefmt upper";
        var (runs, refused) = (FuzzRuns.Of(30_000), 0);
        for (var i = 0; i < runs; i++)
        {
            var text = Generate(random.Next(1, 4));
            if (random.Next(4) == 0)
                text = text[..random.Next(text.Length)] + (char)random.Next(256) + text[random.Next(text.Length)..];
            if (Record.Exception(() => Show(Evaluate(text))) is not { } error)
                continue;
            error.ShouldBeOfType<SearchException>(text);
            refused++;
        }
        refused.ShouldBeInRange(runs / 5, runs * 4 / 5);

        string Pick(string words) => random.GetItems(words.Split(' '), 1)[0];

        string Generate(int depth) => (depth == 0 ? 0 : random.Next(4)) switch
        {
            0 => Pick(atoms),
            1 => $"({Generate(depth - 1)}{Pick("+ - / % ^ == < && ||!")}{Generate(depth - 1)})",
            _ => $"{Pick(functions)}({string.Join(',', new int[random.Next(1, 4)].Select(_ => Generate(depth - 1)))})",
        };
    }

    private static Value Evaluate(string text) =>
        ExpressionParser.Parse(text, name => Math.Max(0, Array.IndexOf(Names, name)))(Row, new(new Budget(100_000)));

    private static string Show(Value value) => value switch
    {
        { IsMissing: true } => "missing",
        { Exists: false } => "null",
        { Items: { } items } => $"[{string.Join(' ', items)}]",
        _ => value.ToString(),
    };
}
