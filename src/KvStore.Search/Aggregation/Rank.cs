namespace KvStore.Search.Aggregation;

/// <summary>
/// The place of a row or value in a step's input. A scan delivers documents in an order that differs between nodes.
/// Steps compare ranks instead, and so give the result that key order would.
/// </summary>
/// <param name="Key">The document's key; null if the rows arrive in order.</param>
/// <param name="Arrival">Grows with each row or value.</param>
internal readonly record struct Rank(string? Key, long Arrival)
{
    /// <summary>The work of sorting, for each item.</summary>
    public const int SortSteps = 20;

    public static Comparer<Rank> Order { get; } = Comparer<Rank>.Create(Compare);

    /// <summary>The memory that keeping it takes.</summary>
    public long Bytes => Key is null ? 16 : 40 + (2L * Key.Length);

    public static int Compare(Rank x, Rank y) =>
        string.CompareOrdinal(x.Key, y.Key) is not 0 and var order ? order : x.Arrival.CompareTo(y.Arrival);

    public bool IsBefore(Rank other) => Compare(this, other) < 0;
}
