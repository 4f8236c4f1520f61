using KvStore.Commands.Families.Geo;
using KvStore.Search.Indexing.Storage;
using KvStore.Search.Model;
using KvStore.Search.Text;

namespace KvStore.Search.Indexing.Clauses;

/// <summary>Binds a query to an index. Its recursion is bounded by the parser's limit on depth.</summary>
/// <param name="corpus">The documents that are searched.</param>
/// <param name="statistics">The documents whose lengths and frequencies BM25 uses.</param>
/// <param name="budget">Bounds the expansions.</param>
internal sealed class Planner(Corpus corpus, Corpus statistics, Budget budget)
{
    /// <summary>About 100 MB. Each of thousands of clauses could otherwise keep a list of all terms.</summary>
    private const int MaxKeptItems = 4_000_000;

    private static readonly OrClause Nothing = new([]);

    private readonly Bm25 _bm25 = new(statistics.Rows.Count, statistics.TotalLength);
    private long _keptItems;

    /// <summary>By id, from the vector range that yields them.</summary>
    public Dictionary<int, double>? Distances { get; private set; }

    public Clause Plan(Query query)
    {
        budget.Spend(Costs.SeekSteps);
        return query switch
        {
            Query.All => new AllClause(),
            Query.And all => new AndClause([.. all.Parts.Select(Plan)]),
            Query.Or any => PlanOr(any.Parts),
            Query.Not negated => new NotClause(Plan(negated.Part)),
            Query.Optional optional => new OptionalClause(Plan(optional.Part)),
            Query.Weighted weighted => new WeightedClause(Plan(weighted.Part), weighted.Weight),
            Query.Word word => new OrClause([.. Forms(word)]),
            Query.Phrase { Words: [] } => Nothing,
            Query.Phrase phrase => new PhraseClause(phrase, [.. phrase.Words.Select(Forms)]),
            Query.Tag tag => PlanTags(tag.Field, [tag]),
            Query.Range { Field.IsIndexed: false } or Query.Circle { Field.IsIndexed: false } => Nothing,
            Query.Range range => new RangeClause(corpus.NumbersOf(range.Field), range),
            Query.Circle(var field, var (longitude, latitude), var meters) => new CircleClause(
                corpus.NumbersOf(field), field, new GeoArea(new(longitude, latitude), meters, meters, IsBox: false)),
            Query.VectorRange range => PlanVectorRange(range),
            Query.Missing missing => new MissingClause(corpus.Missing, missing.Field.Ordinal),
            Query.Keys keys => PlanKeys(keys.Names),
            _ => throw new ArgumentOutOfRangeException(nameof(query)),
        };
    }

    // The tags of a field share a clause, so that a long list costs one lookup for each document.
    private OrClause PlanOr(IReadOnlyList<Query> parts) => new([
        .. parts.OfType<Query.Tag>().GroupBy(tag => tag.Field, PlanTags),
        .. parts.Where(part => part is not Query.Tag).Select(Plan),
    ]);

    private TagClause PlanTags(Field field, IEnumerable<Query.Tag> tags)
    {
        var index = corpus.TermsOf(field);
        List<Term> terms = [];
        foreach (var (_, pattern) in tags)
        {
            var matches = index.Vocabulary.Expand(pattern with { Text = Tags.Fold(field, pattern.Text) }, budget);
            Keep(matches.Count);
            terms.AddRange(matches);
        }

        return new(terms, field);
    }

    // As in RediSearch, a word, its stem and the stem's inflections each add to the score.
    private WordClause[] Forms(Query.Word word)
    {
        var pattern = word.Pattern with { Text = Words.Fold(word.Pattern.Text) };
        Keep(word.Fields.Count);
        List<WordClause> forms = [];
        Add(vocabulary => vocabulary.Expand(pattern, budget), [.. word.Fields]);
        Field[] stemmed = [.. word.Fields.Where(field => field.IsStemmed)];
        if (word.IsStemmed && pattern.Kind == PatternKind.Exact && stemmed.Length > 0)
        {
            budget.Spend(Costs.StemSteps);
            var stem = Stemmer.Stem(corpus.Language, pattern.Text);
            Add(vocabulary => vocabulary.Inflections(stem, budget), stemmed);
            if (stem != pattern.Text)
                Add(vocabulary => vocabulary.Expand(new(stem), budget), stemmed);
        }

        return [.. forms];

        void Add(Func<Vocabulary, List<Term>> find, Field[] fields)
        {
            if (find(corpus.Text.Vocabulary) is not [_, ..] terms)
                return;
            Keep(terms.Count);
            var counted = statistics == corpus ? terms : find(statistics.Text.Vocabulary);
            forms.Add(new(terms, fields, _bm25, counted.Sum(term => (long)term.Documents)));
        }
    }

    private IdClause PlanVectorRange(Query.VectorRange range)
    {
        var matches = corpus.VectorsOf(range.Field).Within(range.Vector, range.Radius, range.Epsilon, budget);
        Keep(matches.Count);
        var distances = matches.ToDictionary();
        if (range.YieldsDistance)
            Distances = distances;
        return new(distances.Keys);
    }

    private IdClause PlanKeys(IReadOnlyList<string> keys)
    {
        budget.Spend((long)keys.Count * Costs.SeekSteps);
        return new(keys.Select(corpus.Rows.Find).OfType<Row>().Select(row => row.Id).ToHashSet());
    }

    private void Keep(int items)
    {
        budget.Spend(items);
        if ((_keptItems += items) > MaxKeptItems)
            throw new SearchException($"ERR the query expands to more than {MaxKeptItems} terms or vectors; narrow it");
    }
}
