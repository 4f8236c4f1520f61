using KvStore.Search.Indexing.Storage;

namespace KvStore.Search.Indexing.Clauses;

/// <summary>Okapi BM25 with the constants of RediSearch's BM25STD. A term scores the product of both parts.</summary>
internal sealed class Bm25(int documents, long totalLength)
{
    private const double K1 = 1.2;
    private const double B = 0.75;

    /// <summary>The inverse document frequency, which is always positive.</summary>
    public double Idf(long matches) => Math.Log((documents + 1) / (Math.Min(matches, documents) + 0.5));

    public double Saturate(double frequency, Row row)
    {
        var relativeLength = totalLength == 0 ? 1 : (double)row.Length * documents / totalLength;
        return frequency * (K1 + 1) / (frequency + (K1 * (1 - B + (B * relativeLength))));
    }
}
