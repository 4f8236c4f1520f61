using static KvStore.Search.Tests.Language.Sample;

namespace KvStore.Search.Tests.Language;

[Trait("Category", FuzzRuns.Category)]
public sealed class ParserFuzzTests
{
    private static readonly string[] Queries =
    [
        "@t|u:(x* -\"y z\" | ~%%w%%) => {$weight: 2}",
        "(x\\-y -1.5 'the z')=>{$slop:1; $inorder:true} w'a?\\'' *\u00ff\u00c3*",
        "@c:{a b|\"\"|*c\\}} | @n:[(1 +inf] @g:[1 2 3 km]",
        "-ismissing(@c) @n>=-$two $odd*",
        "(*)=>[KNN $two @v $blob EF_RUNTIME 9]=>{$yield_distance_as:d}",
        "@v:[VECTOR_RANGE 1e-2 $blob]=>{$epsilon:.1}",
    ];

    private static readonly string[] Arguments = Split(
        "0 1 2 -1 2147483647 1e999 nan ( AS ON JSON FILTER STOPWORDS SEPARATOR M FLAT LANGUAGE SCORER INFIELDS \u00ff");

    [Fact]
    public void A_damaged_query_is_parsed_or_refused()
    {
        var alphabet = (string.Concat(Queries) + "\0\n").ToCharArray();
        Run(
            random => new(Damage(random, Queries[random.Next(Queries.Length)].ToCharArray(), alphabet)),
            query => Request(query, $"DIALECT {1 + (query.Length % 3)}"));
    }

    [Fact]
    public void Damaged_options_are_parsed_or_refused() => RunOnArguments(
        "RETURN 3 t AS x SORTBY n DESC LIMIT 1 2 FILTER n (1 2 GEOFILTER g 1 2 3 m INKEYS 1 k SLOP 1 TIMEOUT 5",
        options => Request("x y", options));

    [Fact]
    public void A_damaged_schema_is_parsed_or_refused() => RunOnArguments(Definition, Create);

    private static void RunOnArguments(string valid, Func<string, object> parse) =>
        Run(random => string.Join(' ', Damage(random, Split(valid), [.. Split(valid), .. Arguments])), parse);

    private static void Run(Func<Random, string> generate, Func<string, object> parse)
    {
        var random = new Random(int.TryParse(Environment.GetEnvironmentVariable("KV_SEED"), out var seed) ? seed : 1);
        var runs = FuzzRuns.Of(30_000);
        var accepted = 0;
        for (var i = 0; i < runs; i++)
        {
            var input = generate(random);
            var error = Record.Exception(() => parse(input));
            if (error is not (null or SearchException))
                Assert.Fail($"{input}: {error}");
            accepted += error is null ? 1 : 0;
        }
        accepted.ShouldBeInRange(runs / 50, runs - (runs / 50));
    }

    private static T[] Damage<T>(Random random, T[] items, T[] source)
    {
        for (var edits = random.Next(1, 4); edits > 0; edits--)
        {
            var start = random.Next(items.Length + 1);
            var end = random.Next(8) == 0 ? items.Length : Math.Min(items.Length, start + random.Next(3));
            var inserted = source.Skip(random.Next(source.Length)).Take(random.Next(4));
            items = [.. items[..start], .. inserted, .. items[end..]];
        }
        return items;
    }
}
