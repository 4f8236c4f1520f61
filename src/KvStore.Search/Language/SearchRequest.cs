using KvStore.Protocol.Resp;
using KvStore.Search.Language.Excerpts;
using KvStore.Search.Model;

namespace KvStore.Search.Language;

/// <summary>A parsed <c>FT.SEARCH index query {option}</c>.</summary>
internal sealed class SearchRequest : IRequest
{
    /// <summary>Bounds the hits that each group sorts and keeps for one request.</summary>
    public const int MaxResults = 1_000_000;

    private readonly IndexSchema _schema;
    private readonly QueryOptions _options = new();
    private readonly List<Query> _filters = [];
    private readonly SearchReply _reply = new();
    private readonly ReturnedValues _values;
    private readonly DistanceSort? _distanceSort;
    private readonly Highlighter? _highlighter;
    private ExcerptOptions? _excerpts;
    private string[]? _returned;
    private (string Name, bool IsDescending)? _sort;
    private (int Offset, int Count) _page = (0, 10);

    private SearchRequest(IndexSchema schema, ArgumentReader reader)
    {
        _schema = schema;
        var text = reader.Next("FT.SEARCH");
        while (!reader.IsAtEnd)
            ReadOption(reader);
        if ((long)_page.Offset + _page.Count > MaxResults)
            throw new SearchException($"ERR LIMIT exceeds maximum of {MaxResults}");

        var sortedBy = _sort?.Name.TrimStart('@');
        var query = QueryParser.Parse(schema, text, _options, sortedBy);
        if (query.LoadedDistances.Find(distance => distance.Name == sortedBy).Range is { } range)
            _distanceSort = new(range, _sort!.Value.IsDescending, _page.Offset, _page.Count);
        var order = _distanceSort is null ? OrderOf(query) : Order.ByKey;
        _reply.HasContent &= _returned is not [];
        _reply.IsSortedByDistance = order.Kind == OrderKind.Distance;
        _values = new(schema, _reply.HasContent ? _returned : [], query, order.Field);
        _reply.DistanceName = _values.DistanceName;
        Selection = new(_filters.Count == 0 ? query.Query : new Query.And([query.Query, .. _filters]))
        {
            Nearest = query.Nearest,
            Order = _page.Count == 0 ? Order.ByKey : order,
            Scoring = _options.ParseScorer(),
            NeedsTotal = _options.NeedsTotal,
            Offset = _page.Offset,
            Limit = _page.Offset + _page.Count,
            NeedsScores = _page.Count > 0 && (_reply.HasScores || order.Kind == OrderKind.Score),
            Load = _values.Load with { AllMatches = _options.Dialect >= 3 },
        };
        Selection = _distanceSort?.Widen(Selection) ?? Selection;
        _highlighter = _excerpts is null ? null : new(schema, _excerpts, _values, Selection);
    }

    public Selection Selection { get; }

    public long TimeoutMs => _options.TimeoutMs;

    public static IRequest Parse(IndexSchema schema, string[] args) => new SearchRequest(schema, new(args, 2));

    public Action<ReplyWriter> Answer(Hits hits, Budget budget)
    {
        var items = _values.Present(_distanceSort?.Page(hits.Items, budget) ?? hits.Items, budget);
        items = _highlighter?.Apply(items, budget) ?? items;
        return writer => _reply.Write(writer, hits with { Items = items });
    }

    private void ReadOption(ArgumentReader reader)
    {
        if (reader.Take("LIMIT"))
            _page = (reader.Integer("LIMIT"), reader.Integer("LIMIT"));
        else if (reader.Take("RETURN"))
            _returned = reader.List("RETURN");
        else if (reader.Take("SORTBY"))
            ReadSort(reader);
        else if (reader.Take("HIGHLIGHT"))
            (_excerpts ??= new()).ReadHighlight(reader);
        else if (reader.Take("SUMMARIZE"))
            (_excerpts ??= new()).ReadSummary(reader);
        else if (reader.Take("NOCONTENT"))
            _reply.HasContent = false;
        else if (reader.Take("WITHSCORES"))
            _reply.HasScores = true;
        else if (reader.Take("WITHSORTKEYS"))
            _reply.HasSortKeys = true;
        else if (!_options.TryRead(reader))
            _filters.Add(ReadFilter(reader));
    }

    private void ReadSort(ArgumentReader reader) => _sort = _sort is null
        ? (reader.Next("SORTBY"), !reader.Take("ASC") && reader.Take("DESC"))
        : throw SearchException.Unsupported("a second SORTBY");

    private Query ReadFilter(ArgumentReader reader)
    {
        if (_filters.Count == SchemaParser.MaxFields)
            throw new SearchException($"ERR the query has more than {SchemaParser.MaxFields} filters");
        if (reader.Take("INKEYS"))
            return new Query.Keys(reader.List("INKEYS", MaxResults));
        if (reader.Take("FILTER"))
        {
            var numeric = FieldOf("FILTER", FieldType.Numeric);
            return Literal.Range(reader.Next("FILTER"), reader.Next("FILTER")) is var (min, max)
                ? new Query.Range(numeric, min, max)
                : throw Literal.Bad("FILTER", "expected two numbers");
        }
        if (!reader.Take("GEOFILTER"))
            throw reader.Unexpected("WITHPAYLOADS", "PAYLOAD", "EXPANDER", "EXPLAINSCORE");
        var place = FieldOf("GEOFILTER", FieldType.Geo);
        var (center, radius) = Literal.Circle(reader);
        return new Query.Circle(place, center, radius);

        Field FieldOf(string option, FieldType type) =>
            _schema.Find(reader.Next(option)) is { } field && field.Type == type
                ? field
                : throw Literal.Bad(option, $"expected a {Keywords.Of(type)} field");
    }

    private Order OrderOf(ParsedQuery query)
    {
        if (_sort is not var (name, isDescending))
            return query.Nearest is null ? Order.ByScore : Order.ByDistance;
        var bare = name.TrimStart('@');
        if (bare == query.DistanceName)
            return new(OrderKind.Distance, isDescending);
        return (_schema.Find(name) ?? _schema.Find(bare)) switch
        {
            null => throw new SearchException($"Property `{Literal.Excerpt(name)}` not loaded nor in schema"),
            { Type: FieldType.Vector } => throw SearchException.Unsupported("SORTBY a VECTOR field"),
            var field => new(OrderKind.Field, isDescending, field),
        };
    }
}
