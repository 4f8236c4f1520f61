using KvStore.Search.Model;
using KvStore.Search.Text;

namespace KvStore.Search.Language;

/// <summary>A query, its KNN clause, and the name under which it yields <see cref="Hit.Distance"/>.</summary>
internal sealed record ParsedQuery(Query Query, Nearest? Nearest, string? DistanceName)
{
    /// <summary>The other named distances, for <see cref="Load.Distances"/>.</summary>
    public List<(Query.VectorRange Range, string Name)> LoadedDistances { get; init; } = [];
}

/// <summary>
/// Parses RediSearch's query language by precedence climbing. A clause that has only stop words is null, and is left
/// out of the clause around it.
/// </summary>
internal sealed partial class QueryParser
{
    /// <summary>Bounds the stack, here and in everything that walks a query.</summary>
    public const int MaxDepth = 128;

    /// <summary>Bounds the words, tags and field names, each of which costs a lookup.</summary>
    public const int MaxClauses = 10_000;

    /// <summary>Splitting runs on the store's thread, and is slow even where it yields no clause.</summary>
    private const int MaxChineseBytes = 16 << 10;

    private const int MaxEdits = 3;

    private static readonly Query Everything = new Query.All();
    private static readonly Query Nothing = new Query.Or([]);

    private readonly IndexSchema _schema;
    private readonly QueryOptions _options;
    private readonly QueryScanner _scanner;
    private readonly List<(Query.VectorRange Range, string Name)> _loadedDistances = [];
    private (Field[]? Scope, Field[]? Fields) _lastText;
    private string? _distanceName;
    private int _depth;
    private int _clauses;
    private int _chineseBytes;

    private QueryParser(IndexSchema schema, string text, QueryOptions options)
    {
        _schema = schema;
        _options = options;
        _scanner = new(text, options);
    }

    /// <summary>
    /// An operator's operand extends over the following tokens of a higher rank. So dialect 1 reads <c>-a b</c> as
    /// <c>-(a b)</c> and <c>@f:a|b</c> as <c>@f:(a|b)</c>. Later dialects have only the ranks of union and clause.
    /// </summary>
    private enum Rank
    {
        None,
        Union,
        Optional,
        Negation,
        Clause,
        Dialect1Union,
    }

    private bool IsDialect1 => _options.Dialect == 1;

    /// <summary>The index yields one distance: that of KNN, or else the one sorted by, or else the first.</summary>
    public static ParsedQuery Parse(IndexSchema schema, string text, QueryOptions options, string? sortedBy = null)
    {
        if (options.Language is { } language && !Words.HasLanguage(language))
            throw SearchException.Unsupported($"LANGUAGE {Literal.Excerpt(language)}");
        var query = new QueryParser(schema, text, options).Whole();
        if (query is not { Nearest: null, LoadedDistances: [var first, ..] distances })
            return query;
        // Only the end of a query shows that it has no KNN, so a second pass marks the range.
        var yielded = distances.Exists(distance => distance.Name == sortedBy) ? sortedBy : first.Name;
        return new QueryParser(schema, text, options) { _distanceName = yielded }.Whole();
    }

    private static void Add(List<Query> parts, Query? part, bool isUnion)
    {
        if ((isUnion ? (part as Query.Or)?.Parts : (part as Query.And)?.Parts) is { Count: > 0 } nested)
            parts.AddRange(nested);
        else if (part is not null)
            parts.Add(part);
    }

    private static Query? Combine(List<Query> parts, bool isUnion) =>
        parts.Count < 2 ? parts.FirstOrDefault() : isUnion ? new Query.Or(parts) : new Query.And(parts);

    // query = [expression] ["=>" "[" knn "]" [attributes]]
    private ParsedQuery Whole()
    {
        var query = _scanner.Peek() == QueryScanner.End ? null : Expression(Rank.None, null);
        var nearest = _scanner.Take("=>", "[") ? Knn() : null;
        if (_scanner.Peek() != QueryScanner.End)
            throw _scanner.Error("expected the end of the query");
        query = Proximity.Apply(query ?? Nothing, _options.Slop, _options.IsOrdered);
        return new(query, nearest, _distanceName) { LoadedDistances = _loadedDistances };
    }

    private Rank NextRank() => _scanner.Peek() switch
    {
        QueryScanner.End or ')' or '=' => Rank.None,
        '|' => IsDialect1 ? Rank.Dialect1Union : Rank.Union,
        '~' when IsDialect1 => Rank.Optional,
        '-' or '"' when IsDialect1 => Rank.Negation,
        _ => Rank.Clause,
    };

    // expression = clause [attributes] {["|"] expression}
    // The scope is the enclosing list of fields, if there is one.
    private Query? Expression(Rank above, Field[]? scope)
    {
        if (++_depth > MaxDepth)
            throw new SearchException($"ERR the query is nested deeper than {MaxDepth} levels");
        var query = WithAttributes(Clause(scope));
        while (NextRank() > above)
        {
            var isUnion = _scanner.Peek() == '|';
            var rank = isUnion ? NextRank() : Rank.Clause;
            var parts = new List<Query>();
            Add(parts, query, isUnion);
            while (NextRank() > above && (isUnion ? _scanner.Take("|") : _scanner.Peek() != '|'))
                Add(parts, Expression(rank, scope), isUnion);
            query = Combine(parts, isUnion);
        }
        _depth--;
        return query;
    }

    // clause = "(" expression ")" | ("-" | "~") expression | "*" | field clause | "ismissing(@" name ")" | text
    private Query? Clause(Field[]? scope)
    {
        var rank = NextRank();
        switch (_scanner.Peek())
        {
            case '(' when _scanner.Take("("):
                var inner = Expression(Rank.None, scope);
                _scanner.Expect(")");
                return inner;
            case '-' when !_scanner.IsAtPlainWord && _scanner.Take("-"):
                // Redis.OM writes "-(a) (b)" in dialect 1 for "!a && b", so a negated group takes nothing after it.
                rank = _scanner.IsAt('(') ? Rank.Dialect1Union : rank;
                return Expression(rank, scope) is { } negated ? new Query.Not(Count(negated)) : null;
            case '~' when _scanner.Take("~"):
                return Expression(rank, scope) is { } optional ? new Query.Optional(Count(optional)) : null;
            case '*' when scope is null && _scanner.TakeStar():
                if (_depth > 1)
                    _scanner.RequireDialect2("'*' within a query");
                return Count(Everything);
            case '@' when scope is null || IsDialect1:
                return FieldClause();
            case '{' when scope is not null:
                return Tags(scope); // LangChain writes @field:({a}|{b}).
            case 'i' or 'I' when _scanner.Take("ismissing", "("):
                return Missing();
            case '%':
                return Fuzzy(scope);
            default:
                return IsDialect1 && _scanner.IsAtPlainWord ? AdjacentWords(scope) : Term(scope);
        }
    }

    // In dialect 1, these bind tighter than any operator.
    private Query? AdjacentWords(Field[]? scope)
    {
        var words = new List<Query>();
        while (_scanner.IsAtPlainWord)
            Add(words, Term(scope), isUnion: false);
        return Combine(words, isUnion: false);
    }

    private Query? Term(Field[]? scope)
    {
        var pattern = Count(_scanner.Pattern(isTag: false, out var quotation, out _));
        var fields = TextFields(scope);
        if ((quotation is null || pattern.Kind != PatternKind.Exact) && Chinese.Splits(_schema.Language, pattern.Text))
            return ChineseWord(fields, pattern);
        if (pattern.Kind != PatternKind.Exact)
            return new Query.Word(fields, pattern, IsStemmed: false);
        if (pattern.Text == "")
            return new Query.Word(quotation is null || scope is null ? fields : IndexingEmpty(fields), pattern, false);
        if (quotation is null)
        {
            return IsStopWord(pattern.Text)
                ? null
                : new Query.Word(fields, pattern, !_options.IsVerbatim) { Language = _options.Language };
        }
        var words = new List<Query.Word>();
        foreach (var word in Words.Enumerate(_schema.Language, CountChinese(quotation)))
        {
            if (!IsStopWord(Count(word)))
                words.Add(new(fields, new(word), IsStemmed: false));
        }
        return Phrase(words);
    }

    private static Query? Phrase(List<Query.Word> words) =>
        words.Count < 2 ? words.FirstOrDefault() : new Query.Phrase(words, 0, IsOrdered: true);

    private Query? ChineseWord(Field[] fields, Pattern pattern)
    {
        if (pattern.Kind == PatternKind.Exact && IsStopWord(pattern.Text))
            return null;
        var parts = Chinese.Spread(pattern, [.. Chinese.Split(CountChinese(pattern.Text)).Select(Count)])
            .Where(part => part.Kind != PatternKind.Exact || !IsStopWord(part.Text));
        return Phrase([.. parts.Select(part => new Query.Word(fields, part, IsStemmed: false))]);
    }

    private Query? Fuzzy(Field[]? scope)
    {
        var edits = 0;
        while (edits < MaxEdits && _scanner.Take("%"))
            edits++;
        var word = Count(_scanner.FuzzyWord());
        for (var i = 0; i < edits; i++)
            _scanner.Expect("%");
        var (fields, pattern) = (TextFields(scope), new Pattern(word, PatternKind.Fuzzy, edits));
        return Chinese.Splits(_schema.Language, word)
            ? ChineseWord(fields, pattern)
            : new Query.Word(fields, pattern, IsStemmed: false);
    }

    private bool IsStopWord(string word) => !_options.KeepsStopWords && Words.IsStopWord(_schema, word);

    // attributes = "=>" "{" {"$" name ":" value [";"]} "}"
    private IEnumerable<(string Name, string Value)> Attributes()
    {
        while (!_scanner.Take("}"))
        {
            _scanner.Expect("$");
            var name = Count(_scanner.Name()).ToUpperInvariant();
            _scanner.Expect(":");
            yield return (name, _scanner.Value());
            _scanner.Take(";");
        }
    }

    private Query? WithAttributes(Query? query)
    {
        if (_scanner.Peek() != '=' || !_scanner.Take("=>", "{"))
            return query;
        var (weight, slop, isOrdered) = (1.0, _options.Slop, _options.IsOrdered);
        foreach (var (name, value) in Attributes())
        {
            if (name == "WEIGHT")
                weight = Literal.Number(value, name, 0, Literal.MaxWeight);
            else if (name == "SLOP")
                slop = Literal.Integer(value, name, -1, Proximity.MaxSlop);
            else if (name == "INORDER")
                isOrdered = IsTrue(name, value);
            else if (name == "EPSILON" && query is Query.VectorRange range)
                query = range with { Epsilon = Literal.Number(value, name, 0, float.MaxValue) };
            else if (name == "YIELD_DISTANCE_AS" && query is Query.VectorRange yielding)
                query = NameDistance(yielding, value);
            else if (name != "PHONETIC" || IsTrue(name, value))
                throw SearchException.Unsupported($"attribute {Literal.Excerpt(name)} on this clause");
        }
        if (query is null)
            return null;
        // An intersection that stayed one would be ordered by INORDER later.
        query = Proximity.Apply(query, slop < 0 && _options.IsOrdered ? Proximity.MaxSlop : slop, isOrdered);
        return weight == 1 ? query : new Query.Weighted(query, weight);
    }

    private static bool IsTrue(string name, string value) =>
        bool.TryParse(value, out var isTrue) ? isTrue : Literal.Integer(value, name, 0, 1) == 1;

    private string CountChinese(string text) =>
        !Chinese.Splits(_schema.Language, text) || (_chineseBytes += text.Length) <= MaxChineseBytes
            ? text
            : throw new SearchException($"ERR the query has more than {MaxChineseBytes} bytes of Chinese text");

    private T Count<T>(T clause) =>
        ++_clauses <= MaxClauses
            ? clause
            : throw new SearchException($"ERR the query has more than {MaxClauses} clauses");
}
