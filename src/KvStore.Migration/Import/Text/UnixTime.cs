namespace KvStore.Migration.Import.Text;

/// <summary>Tells the unit of a Unix time from its size. The ranges of plausible deadlines do not overlap.</summary>
internal static class UnixTime
{
    /// <summary>September 2001. As a time to live, it is 31 years.</summary>
    public const long LeastSeconds = 1_000_000_000;

    /// <summary>1973. As seconds, it is the year 5138.</summary>
    public const long LeastMs = 100_000_000_000;

    /// <summary>The year 2128.</summary>
    private const long LateMs = 5_000_000_000_000;

    /// <summary>Refuses a deadline that is evidently not in milliseconds.</summary>
    /// <exception cref="FormatException">The key would expire at once, or never.</exception>
    public static void CheckMs(long deadline, string name)
    {
        var (asMicroseconds, asNanoseconds) = (deadline / 1000, deadline / 1_000_000);
        var likeness = deadline switch
        {
            // The usual way to write "long ago".
            1 => null,
            0 => "could mean never or long ago",
            < LeastSeconds => "looks like a time to live",
            < LeastMs => "looks like seconds",
            _ when IsRecentMs(asMicroseconds) => "looks like microseconds",
            _ when IsRecentMs(asNanoseconds) => "looks like nanoseconds",
            _ => null,
        };
        if (likeness is not null)
            throw new FormatException($"{name} must be Unix time in milliseconds, but {deadline} {likeness}");
    }

    private static bool IsRecentMs(long ms) => ms is >= LeastSeconds * 1000 and < LateMs;
}
