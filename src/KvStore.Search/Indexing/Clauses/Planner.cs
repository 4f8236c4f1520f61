using KvStore.DataTypes.Geo;
using KvStore.Search.Indexing.Storage;
using KvStore.Search.Indexing.Tables;
using KvStore.Search.Model;
using KvStore.Search.Text;

namespace KvStore.Search.Indexing.Clauses;

/// <summary>Binds a query to an index. Its recursion is bounded by the parser's limit on depth.</summary>
/// <param name="scope">The run.</param>
/// <param name="statistics">The documents in which the frequencies of words are counted.</param>
internal sealed class Planner(Scope scope, Corpus statistics)
{
    /// <summary>About 250 MB. Each of thousands of clauses could otherwise keep a cursor for every term.</summary>
    private const int MaxKeptItems = 4_000_000;

    private readonly Corpus _corpus = scope.Corpus;
    private readonly Budget _budget = scope.Budget;
    private double[]? _weights;
    private long _keptItems;

    /// <summary>By id, from the vector range that yields them.</summary>
    public Dictionary<int, double>? Distances { get; private set; }

    public Clause Plan(Query query)
    {
        _budget.Spend(Costs.SeekSteps);
        return query switch
        {
            Query.All => new AllClause(scope),
            Query.And all => new AndClause(scope, [.. all.Parts.Select(Plan)]),
            Query.Or any => PlanOr(any.Parts),
            Query.Not negated => new NotClause(scope, Plan(negated.Part)),
            Query.Optional optional => new OptionalClause(scope, Plan(optional.Part)),
            Query.Weighted weighted => new WeightedClause(scope, Plan(weighted.Part), weighted.Weight),
            Query.Word word => PlanWord(word),
            Query.Phrase { Words: [] } => Unite([]),
            Query.Phrase phrase => new PhraseClause(scope, phrase, [.. phrase.Words.Select(PlanWord)]),
            Query.Tag tag => PlanTags(tag.Field, [tag]),
            Query.Range { Field.IsIndexed: false } or Query.Circle { Field.IsIndexed: false } => Unite([]),
            Query.Range range => new RangeClause(scope, _corpus.NumbersOf(range.Field), range),
            Query.Circle(var field, var (longitude, latitude), var meters) => new CircleClause(
                scope, _corpus.NumbersOf(field), new GeoArea(new(longitude, latitude), meters, meters, IsBox: false)),
            Query.VectorRange range => PlanVectorRange(range),
            Query.Missing missing => new MissingClause(scope, missing.Field),
            Query.Keys keys => PlanKeys(keys.Names),
        };
    }

    private Clause Unite(Clause[] parts) => parts is [var only] ? only : new OrClause(scope, parts);

    // The tags of a field share a clause, so that a long list costs one lookup for each document.
    private Clause PlanOr(IReadOnlyList<Query> parts) => Unite([
        .. parts.OfType<Query.Tag>().GroupBy(tag => tag.Field, PlanTags),
        .. parts.Where(part => part is not Query.Tag).Select(Plan),
    ]);

    private TagClause PlanTags(Field field, IEnumerable<Query.Tag> tags)
    {
        var index = _corpus.TermsOf(field);
        HashSet<int> terms = [];
        foreach (var (_, pattern) in tags)
        {
            var matches = index.Vocabulary.Expand(pattern with { Text = Tags.Fold(field, pattern.Text) }, _budget);
            Keep(matches.Count);
            terms.UnionWith(matches);
        }

        return new(scope, index, [.. terms]);
    }

    // As in RediSearch, a word, its stem and the stem's inflections each add to the score.
    private Clause PlanWord(Query.Word word)
    {
        var pattern = word.Pattern with { Text = Words.Fold(word.Pattern.Text) };
        Keep(word.Fields.Count);
        List<Clause?> forms = [PlanPattern(pattern, word.Fields)];
        Field[] stemmed = [.. word.Fields.Where(field => field.IsStemmed)];
        if (word.IsStemmed && pattern.Kind == PatternKind.Exact && stemmed.Length > 0)
        {
            _budget.Spend(Costs.StemSteps);
            var stem = Stemmer.Stem(word.Language ?? _corpus.Language, pattern.Text);
            forms.Add(_corpus.Languages is null ? PlanInflections(stem, stemmed) : PlanByLanguage(stem, stemmed));
            if (stem != pattern.Text)
                forms.Add(PlanPattern(new(stem), stemmed));
        }

        return Unite([.. forms.OfType<Clause>()]);
    }

    // Each word that the pattern matches has its own IDF.
    private WordClause? PlanPattern(Pattern pattern, IReadOnlyList<Field> fields)
    {
        var words = _corpus.Words.Expand(pattern, _budget);
        Keep(words.Count);
        return words is [] ? null : new(scope, words, WeightsOf(fields), [.. words.Select(IdfOf)]);
    }

    private double IdfOf(int word)
    {
        _budget.Spend(4);
        var counted = statistics == _corpus ? word : statistics.Words.Terms.Find(_corpus.Words.Terms[word]);
        return scope.Scorer.Idf(counted == NameTable.None ? 0 : statistics.Words.Postings.CountDocuments(counted));
    }

    private StemClause? PlanInflections(string stem, Field[] fields)
    {
        if (_corpus.Words.Inflections(stem, _budget) is not [_, ..] words)
            return null;
        Keep(words.Count);
        var counted = statistics == _corpus ? words : statistics.Words.Inflections(stem, _budget);
        return new(scope, new WordClause(scope, words, WeightsOf(fields), idfs: null), IdfOfStem(counted));
    }

    private Clause? PlanByLanguage(string stem, Field[] fields)
    {
        if (_corpus.Languages!.Inflections(stem, _budget) is not [_, ..] found)
            return null;
        Keep(found.Sum(static own => own.Words.Count));
        var counted = statistics == _corpus ? found : statistics.Languages!.Inflections(stem, _budget);
        var (idf, weights) = (IdfOfStem(counted.SelectMany(static own => own.Words).Distinct()), WeightsOf(fields));
        var parts = found.Select(own => new LanguageClause(scope, new(scope, own.Words, weights, null), own.Language));
        return Unite([.. parts.Select(part => new StemClause(scope, part, idf))]);
    }

    private double IdfOfStem(IEnumerable<int> words) =>
        scope.Scorer.Idf(words.Sum(word => (long)statistics.Words.Postings.CountDocuments(word)));

    private FieldWeights WeightsOf(IReadOnlyList<Field> fields)
    {
        var weights = new FieldWeights(_weights ??= new double[_corpus.Texts.Count]);
        foreach (var field in fields)
            weights.Add(_corpus.TermsOf(field).Position, field.Weight);
        return weights;
    }

    private IdClause PlanVectorRange(Query.VectorRange range)
    {
        var matches = _corpus.VectorsOf(range.Field).Within(range.Vector, range.Radius, range.Epsilon, _budget);
        Keep(matches.Count);
        var distances = matches.ToDictionary();
        if (range.YieldsDistance)
            Distances = distances;
        return new(scope, distances.Keys);
    }

    private IdClause PlanKeys(IReadOnlyList<string> keys)
    {
        _budget.Spend((long)keys.Count * Costs.SeekSteps);
        return new(scope, keys.Select(_corpus.Keys.Find).Where(id => id != NameTable.None).ToHashSet());
    }

    private void Keep(int items)
    {
        _budget.Spend(items);
        if ((_keptItems += items) > MaxKeptItems)
            throw new SearchException($"ERR the query expands to more than {MaxKeptItems} terms or vectors; narrow it");
    }
}
