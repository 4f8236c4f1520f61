namespace KvStore.Search.Model;

/// <summary>The SCORER of a query.</summary>
internal enum Scoring
{
    Bm25,
    Bm25Tanh,

    /// <summary>RediSearch's first BM25, which ignores a document's length but prefers words that are close.</summary>
    LegacyBm25,
    TfIdf,
    TfIdfByLength,
    DisMax,

    /// <summary>Only the document's own score.</summary>
    Document,
}
