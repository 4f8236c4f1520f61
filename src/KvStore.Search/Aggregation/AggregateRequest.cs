using KvStore.Commands.Sessions;
using KvStore.Protocol.Resp;
using KvStore.Search.Expressions;
using KvStore.Search.Language;
using KvStore.Search.Model;

namespace KvStore.Search.Aggregation;

/// <summary>A parsed <c>FT.AGGREGATE index query {option | clause}</c>.</summary>
internal sealed class AggregateRequest : IRequest
{
    /// <summary>Bounds the passes over the rows, and how deeply lists can be nested.</summary>
    public const int MaxClauses = 128;

    /// <summary>Bounds the properties of a GROUPBY, which recurses once for each, and of a SORTBY.</summary>
    public const int MaxKeys = 64;

    /// <summary>Bounds the text of all clauses, since parsing cannot be interrupted.</summary>
    public const int MaxClauseBytes = 64 * 1024;

    private readonly QueryOptions _options = new();
    private readonly Cursors _cursors;
    private readonly Pipeline _pipeline;
    private long _clauseBytes;

    private AggregateRequest(IndexSchema schema, string[] args, Cursors cursors, User user)
    {
        (Schema, Arguments, _cursors) = (schema, args, cursors);
        var reader = new ArgumentReader(args, 1);
        var (index, text) = (reader.Next("FT.AGGREGATE"), reader.Next("FT.AGGREGATE"));
        // Clauses are bound last: they may use the query's distance, and the query needs the options after them.
        var clauses = new List<Action<Pipeline>>();
        var hasScores = false;
        while (!reader.IsAtEnd)
        {
            if (reader.Take("ADDSCORES"))
                hasScores = true;
            else if (reader.Take("WITHCURSOR"))
                Cursor = CursorOptions.Read(reader, user, schema, index);
            else if (!_options.TryRead(reader))
                clauses.Add(ReadClause(reader));
            if (clauses.Count > MaxClauses)
                throw new SearchException($"ERR a pipeline may have at most {MaxClauses} steps");
        }

        var query = QueryParser.Parse(schema, text, _options);
        var columns = new HitColumns(schema, query.DistanceName, hasScores);
        query.LoadedDistances.ForEach(distance => columns.AddDistance(distance.Name));
        _pipeline = new(columns, cursors.NextSeed());
        clauses.ForEach(bind => bind(_pipeline));
        Plan = _pipeline.Build(new(query.Query)
        {
            Load = Load.Nothing with { Distances = query.LoadedDistances },
            Nearest = query.Nearest,
            Order = query.Nearest is null ? Order.ByKey : Order.ByDistance,
            NeedsScores = hasScores,
            Scoring = hasScores ? _options.ParseScorer() : default,
        });
        KeyPlan = HasCursor ? _pipeline.KeyPlanOf(Plan) : null;
        if (schema.IsJson && _options.Dialect >= 3 && !Selection.Load.IsEmpty)
            throw SearchException.Unsupported($"DIALECT {_options.Dialect} in an aggregation of JSON values");
    }

    public IndexSchema Schema { get; }

    public string[] Arguments { get; }

    public Plan Plan { get; }

    /// <summary>Finds the keys for a cursor over documents; null for any other request.</summary>
    public Plan? KeyPlan { get; }

    public CursorOptions? Cursor { get; }

    public Selection Selection => Plan.Selection;

    public long TimeoutMs => _options.TimeoutMs;

    public bool HasCursor => Cursor is not null;

    public static AggregateRequest Parse(IndexSchema schema, string[] args, Cursors cursors, User user) =>
        new(schema, args, cursors, user);

    public Action<ReplyWriter> Answer(Hits hits, Budget budget) =>
        Answer(Plan.Run(hits, new(budget, QueryMemory.RowsBytes)), budget);

    public Action<ReplyWriter> Answer(Table table, Budget budget)
    {
        var results = new Results(table, _pipeline.Output, new Allowance(budget));
        return Cursor is null
            ? reply => results.Write(reply, 0, results.Count)
            : reply => _cursors.WriteNext(reply, new RowCursor(Cursor, results), results);
    }

    private Action<Pipeline> ReadClause(ArgumentReader reader)
    {
        if (reader.Take("LOAD"))
        {
            var args = reader.Take("*") ? null : Counted(reader.List("LOAD"));
            return pipeline => pipeline.Load(args);
        }
        if (reader.Take("APPLY"))
        {
            var expression = Counted(reader.Next("APPLY"));
            var name = ReadAlias(reader) ?? expression;
            return pipeline => pipeline.Apply(expression, name);
        }
        if (reader.Take("FILTER"))
        {
            var expression = Counted(reader.Next("FILTER"));
            return pipeline => pipeline.Filter(expression);
        }
        if (reader.Take("SORTBY"))
        {
            var args = Counted(reader.List("SORTBY", 2 * MaxKeys));
            var max = reader.Take("MAX") ? reader.Integer("MAX") : 0;
            return pipeline => pipeline.Sort(args, max);
        }
        if (reader.Take("LIMIT"))
        {
            var (offset, count) = (reader.Integer("LIMIT"), reader.Integer("LIMIT"));
            return pipeline => pipeline.Limit(offset, count);
        }
        return reader.Take("GROUPBY")
            ? ReadGroup(reader)
            : throw reader.Unexpected("WITHSCHEMA", "WITHSCORES", "WITHSORTKEYS", "NOCONTENT", "INKEYS", "EXPANDER");
    }

    // count {property} {REDUCE function count {argument} [AS name]}
    private Action<Pipeline> ReadGroup(ArgumentReader reader)
    {
        var properties = Counted(reader.List("GROUPBY", MaxKeys));
        var reductions = new List<(string, string[], string)>();
        while (reader.Take("REDUCE"))
        {
            var (name, args) = (Counted(reader.Next("REDUCE")), Counted(reader.List("REDUCE")));
            reductions.Add((name, args, ReadAlias(reader) ?? Reducers.AliasOf(name, args)));
        }
        return pipeline => pipeline.Group(properties, reductions);
    }

    private string? ReadAlias(ArgumentReader reader) => reader.Take("AS") ? Counted(reader.Next("AS")) : null;

    private string[] Counted(string[] args) => Array.ConvertAll(args, Counted);

    private string Counted(string arg) => (_clauseBytes += arg.Length + 1) <= MaxClauseBytes
        ? arg
        : throw new SearchException($"ERR the steps of a pipeline may have at most {MaxClauseBytes} bytes");
}
