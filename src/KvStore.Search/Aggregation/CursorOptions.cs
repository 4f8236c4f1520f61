using KvStore.Search.Language;

namespace KvStore.Search.Aggregation;

/// <summary>The owner and the settings of a cursor.</summary>
/// <param name="User">The only user who may read or delete it.</param>
/// <param name="IndexNames">The index's name, and the alias that the request used.</param>
/// <param name="Count">The rows in each reply.</param>
/// <param name="IdleMs">How long it is kept without a read.</param>
internal sealed record CursorOptions(string User, string[] IndexNames, int Count, int IdleMs)
{
    /// <summary>As in RediSearch, both the default and the cap.</summary>
    public const int MaxIdleMs = 300_000;

    // {COUNT rows | MAXIDLE milliseconds}
    public static CursorOptions Read(ArgumentReader reader, string user, string[] indexNames)
    {
        var (count, idleMs) = (1000, MaxIdleMs);
        while (true)
        {
            if (reader.Take("COUNT"))
                count = reader.Integer("COUNT", 1);
            else if (reader.Take("MAXIDLE")) // redis-py sends a fraction.
                idleMs = (int)Math.Min(MaxIdleMs, reader.Number("MAXIDLE", 1, double.MaxValue));
            else
                return new(user, indexNames, count, idleMs);
        }
    }
}
