using KvStore.DataTypes.Geo;
using KvStore.Search.Text;

namespace KvStore.Search.Tests.Indexing;

/// <summary>Answers selections on <see cref="RandomDocuments"/> without an index, and without scores.</summary>
internal static class PlainScan
{
    public static Hits Select(IEnumerable<Document> documents, Selection selection)
    {
        var hits = documents.Where(d => Matches(selection.Query, d)).Select(d => ToHit(d, selection)).ToList();
        if (selection.Nearest is { } nearest)
            hits = [.. hits.Where(hit => !double.IsNaN(hit.Distance)).Order(Order.ByDistance).Take(nearest.Count)];
        return new(hits.Count, [.. hits.Order(selection.Order).Take(selection.Limit)]);
    }

    public static bool Matches(Query query, Document document) => query switch
    {
        Query.All or Query.Optional => true,
        Query.And q => q.Parts.All(part => Matches(part, document)),
        Query.Or q => q.Parts.Any(part => Matches(part, document)),
        Query.Not q => !Matches(q.Part, document),
        Query.Weighted q => Matches(q.Part, document),
        Query.Word q => Matches(new Query.Phrase([q], 0, true), document),
        Query.Phrase q => q.Words[0].Fields.Any(
            field => Indexed(document, field).Texts.Any(text => HasPhrase(q, field, WordsOf(field, text), []))),
        Query.Tag q => TagsOf(document, q.Field).Any(tag => Fits(q.Field, q.Pattern, tag)),
        Query.Range q => Indexed(document, q.Field).Numbers.Any(number => number >= q.Min && number <= q.Max),
        Query.Circle q => Indexed(document, q.Field).Locations.Any(at => Meters(q.Center, at) <= q.RadiusMeters),
        Query.VectorRange q => Distance(document, q.Field, q.Vector) <= q.Radius,
        Query.Missing q => document.Fields![q.Field.Ordinal].IsMissing,
        Query.Keys q => q.Names.Contains(document.Key),
        _ => throw new ArgumentOutOfRangeException(nameof(query)),
    };

    public static IEnumerable<string> TagsOf(Document document, Field field) => Indexed(document, field).Texts
        .SelectMany(text => Fold(field, text).Split(field.Separator!.Value, StringSplitOptions.TrimEntries))
        .Where(tag => tag.Length > 0 || field.IndexesEmpty);

    private static Hit ToHit(Document document, Selection selection)
    {
        var sorted = selection.Order.Field;
        var values = sorted is null ? default : document.Fields![sorted.Ordinal];
        return new(document.Key)
        {
            SortNumber = values.Numbers.FirstOrDefault(double.NaN),
            SortText = values.Texts.Select(text => sorted!.IsSortable ? Fold(sorted, text) : text).FirstOrDefault(),
            Distance = selection switch
            {
                { Nearest: { } q } => Distance(document, q.Field, q.Vector),
                { Query: Query.And([Query.VectorRange { YieldsDistance: true } q, ..]) } =>
                    Distance(document, q.Field, q.Vector),
                _ => double.NaN,
            },
        };
    }

    private static FieldValues Indexed(Document document, Field field) =>
        field.IsIndexed ? document.Fields![field.Ordinal] : default;

    private static string Fold(Field field, string text) => field.IsCaseSensitive ? text : text.ToLowerInvariant();

    private static string[] WordsOf(Field field, string text) => text.Length == 0 && field.IndexesEmpty
        ? [""]
        : Array.FindAll(Fold(field, text).Split(' ', ','), word => word is not ("" or "the"));

    // Tries every position for each word.
    private static bool HasPhrase(Query.Phrase phrase, Field field, string[] text, int[] chosen) =>
        chosen.Length == phrase.Words.Count
            ? chosen.Max() - chosen.Min() + 1 - chosen.Length <= phrase.Slop
            : Enumerable.Range(0, text.Length).Any(at => (!phrase.IsOrdered || chosen is [] || chosen[^1] < at)
                && IsWord(phrase.Words[chosen.Length], field, text[at])
                && HasPhrase(phrase, field, text, [.. chosen, at]));

    private static bool IsWord(Query.Word word, Field field, string term) => word.Fields.Contains(field)
        && (word is { IsStemmed: true, Pattern.Kind: PatternKind.Exact } && field.IsStemmed
            ? Stemmer.Stem("english", term) == Stemmer.Stem("english", Fold(field, word.Pattern.Text))
            : Fits(field, word.Pattern, term));

    private static bool Fits(Field field, Pattern pattern, string term)
    {
        var text = Fold(field, pattern.Text);
        return pattern.Kind switch
        {
            PatternKind.Exact => term == text,
            PatternKind.Prefix or PatternKind.Suffix or PatternKind.Infix when term.Length == 0 => false,
            PatternKind.Prefix => Globs($"{text}*", term),
            PatternKind.Suffix => Globs($"*{text}", term),
            PatternKind.Infix => Globs($"*{text}*", term),
            PatternKind.Wildcard => Globs(text, term),
            _ => IsNear(text, term, pattern.MaxEdits),
        };
    }

    private static bool Globs(string pattern, string text) => pattern switch
    {
        "" => text.Length == 0,
        ['*', .. var rest] => Globs(rest, text) || (text.Length > 0 && Globs(pattern, text[1..])),
        _ => text.Length > 0 && (pattern[0] == '?' || pattern[0] == text[0]) && Globs(pattern[1..], text[1..]),
    };

    private static bool IsNear(string x, string y, int edits) => x.Length == 0 || y.Length == 0 || edits < 0
        ? x.Length + y.Length <= edits
        : IsNear(x[1..], y[1..], x[0] == y[0] ? edits : edits - 1)
            || IsNear(x[1..], y, edits - 1) || IsNear(x, y[1..], edits - 1);

    private static double Meters(Location x, Location y) =>
        new GeoPoint(x.Longitude, x.Latitude).MetersTo(new(y.Longitude, y.Latitude));

    private static double Distance(Document document, Field field, byte[] target) => Indexed(document, field).Vectors
        .Select(vector => Floats(vector).Zip(Floats(target), (x, y) => Math.Pow(x - y, 2)).Sum())
        .DefaultIfEmpty(double.NaN).Min();

    private static IEnumerable<float> Floats(byte[] blob) => blob.Chunk(4).Select(item => BitConverter.ToSingle(item));
}
