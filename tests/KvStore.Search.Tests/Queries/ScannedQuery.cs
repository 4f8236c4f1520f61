namespace KvStore.Search.Tests.Queries;

/// <summary>A hash whose vector has the one element <see cref="Place"/>. Its tag may have expired.</summary>
internal sealed record Item(string Key, string? Tag, int Number, string Word, char Place);

/// <summary>A random command, and the way to answer it from a plain list of the hashes.</summary>
internal sealed record ScannedQuery(string Command, Func<List<Item>, string> Answer)
{
    public const string Schema =
        "PREFIX 1 d SCHEMA t TAG n NUMERIC w TEXT v VECTOR FLAT 6 TYPE UINT8 DIM 1 DISTANCE_METRIC L2";

    public static ScannedQuery Next(Random random, string number = "n")
    {
        var (filter, matches) = Filter(random, depth: 2);
        filter = filter.Replace("@n:", $"@{number}:", StringComparison.Ordinal);
        var (offset, count, place) = (random.Next(4), random.Next(1, 12), (char)('a' + random.Next(26)));
        var page = $"SORTBY n LIMIT {offset} {count} RETURN 1 n DIALECT 2";
        return random.Next(6) switch
        {
            0 => new($"FT.AGGREGATE i \"{filter}\" GROUPBY 1 @w REDUCE SUM 1 @n AS s SORTBY 1 @w DIALECT 2", Sums),
            1 => new($"FT.SEARCH i \"({filter})=>[KNN 7 @v $p]\" PARAMS 2 p {place} {page}", all =>
                Page([.. all.Where(matches).OrderBy(item => Math.Abs(item.Place - place)).Take(7)])),
            2 => new($"FT.SEARCH i \"{filter}\" LIMIT 0 0 DIALECT 2", all => $"{all.Count(matches)}"),
            _ => new($"FT.SEARCH i \"{filter}\" {page}", all => Page([.. all.Where(matches)])),
        };

        string Page(List<Item> hits) => hits.Count + string.Concat(hits
            .OrderBy(static item => item.Number).ThenBy(static item => item.Key, StringComparer.Ordinal)
            .Skip(offset).Take(count).Select(static item => $" {item.Key} n {item.Number}"));

        string Sums(List<Item> all)
        {
            var rows = all.Where(matches).GroupBy(static item => item.Word, StringComparer.Ordinal)
                .Select(static group => $" w {group.Key} s {group.Sum(static item => item.Number)}").ToList();
            return rows.Count + string.Concat(rows.Order(StringComparer.Ordinal));
        }
    }

    public static (string Text, Func<Item, bool> Matches) Filter(Random random, int depth)
    {
        var (kind, value, low) = (random.Next(depth == 0 ? 3 : 6), random.Next(3), random.Next(30));
        var (a, b) = kind < 3 ? default : (Filter(random, depth - 1), Filter(random, depth - 1));
        return kind switch
        {
            0 => ($"@t:{{t{value}}}", item => item.Tag == $"t{value}"),
            1 => ($"@w:w{value}", item => item.Word == $"w{value}"),
            2 => ($"@n:[{low} ({low + 25}]", item => item.Number >= low && item.Number < low + 25),
            3 => ($"-({a.Text})", item => !a.Matches(item)),
            4 => ($"({a.Text}) ({b.Text})", item => a.Matches(item) && b.Matches(item)),
            _ => ($"({a.Text}) | ({b.Text})", item => a.Matches(item) || b.Matches(item)),
        };
    }
}
