using KvStore.Search.Model;

namespace KvStore.Search.Language;

/// <summary>The options that FT.SEARCH and FT.AGGREGATE share. Most of them affect how the query is parsed.</summary>
internal sealed class QueryOptions
{
    private Dictionary<string, string>? _parameters;
    private string _scorer = "BM25STD";

    public int Dialect { get; private set; } = 1;

    /// <summary>0 if there is none.</summary>
    public long TimeoutMs { get; private set; }

    public bool NeedsTotal { get; private set; } = true;

    public bool IsVerbatim { get; private set; }

    public bool KeepsStopWords { get; private set; }

    /// <summary>-1 if there is none.</summary>
    public int Slop { get; private set; } = -1;

    public bool IsOrdered { get; private set; }

    public string? Language { get; private set; }

    /// <summary>The text fields that are searched; null for all.</summary>
    public HashSet<string>? InFields { get; private set; }

    public bool Has(string parameter) => _parameters?.ContainsKey(parameter) == true;

    public string Parameter(string name) => _parameters?.GetValueOrDefault(name)
        ?? throw new SearchException($"No such parameter `{Literal.Excerpt(name)}`");

    /// <summary>Consumes the next option if it is a shared one.</summary>
    public bool TryRead(ArgumentReader reader)
    {
        if (reader.Take("DIALECT"))
            Dialect = reader.Integer("DIALECT", 1, 4);
        else if (reader.Take("PARAMS"))
            ReadParameters(reader.List("PARAMS"));
        else if (reader.Take("TIMEOUT"))
            TimeoutMs = (long)Math.Ceiling(reader.Number("TIMEOUT", 0, int.MaxValue));
        else if (reader.Take("VERBATIM"))
            IsVerbatim = true;
        else if (reader.Take("NOSTOPWORDS"))
            KeepsStopWords = true;
        else if (reader.Take("SLOP"))
            Slop = reader.Integer("SLOP", -1, Proximity.MaxSlop);
        else if (reader.Take("INORDER"))
            IsOrdered = true;
        else if (reader.Take("LANGUAGE"))
            Language = reader.Next("LANGUAGE").ToLowerInvariant();
        else if (reader.Take("INFIELDS"))
            InFields = reader.List("INFIELDS", SchemaParser.MaxFields) is [_, ..] names
                ? [with(StringComparer.Ordinal), .. names]
                : null;
        else if (reader.Take("SCORER"))
            _scorer = reader.Next("SCORER");
        else if (reader.Take("FORMAT"))
            Refuse("FORMAT", reader.Take("STRING") ? null : reader.Next("FORMAT"));
        else if (reader.Take("WITHCOUNT"))
            NeedsTotal = true;
        else if (reader.Take("WITHOUTCOUNT"))
            NeedsTotal = false;
        else
            return false;
        return true;
    }

    /// <summary>Refuses a scorer that is not built. Only a request that can use scores needs this.</summary>
    public Scoring ParseScorer() => _scorer.ToUpperInvariant() switch
    {
        "BM25STD" => Scoring.Bm25,
        "BM25STD.TANH" => Scoring.Bm25Tanh,
        "BM25" => Scoring.LegacyBm25,
        "TFIDF" => Scoring.TfIdf,
        "TFIDF.DOCNORM" => Scoring.TfIdfByLength,
        "DISMAX" => Scoring.DisMax,
        "DOCSCORE" => Scoring.Document,
        _ => throw SearchException.Unsupported($"SCORER {Literal.Excerpt(_scorer)}"),
    };

    private static void Refuse(string option, string? value)
    {
        if (value is not null)
            throw SearchException.Unsupported($"{option} {Literal.Excerpt(value)}");
    }

    private void ReadParameters(string[] pairs)
    {
        if (_parameters is not null || pairs.Length % 2 != 0)
            throw Literal.Bad("PARAMS", "expected one list of names and values");
        _parameters = new(pairs.Length / 2, StringComparer.Ordinal);
        for (var i = 0; i < pairs.Length; i += 2)
        {
            if (!_parameters.TryAdd(pairs[i], pairs[i + 1]))
                throw new SearchException($"Duplicate parameter `{Literal.Excerpt(pairs[i])}`");
        }
    }
}
