using System.Globalization;

namespace KvStore.Client;

/// <summary>Finds out from a command's arguments how long a node may hold it before it replies.</summary>
internal static class BlockingTime
{
    // The lengths of XREAD and BRPOPLPUSH. Most commands are ruled out without decoding their name.
    private const int ShortestName = 5;
    private const int LongestName = 10;

    // Timers take at most 49 days, and callers add a timeout of their own. A longer wait counts as unlimited.
    private static readonly TimeSpan Longest = TimeSpan.FromDays(20);

    /// <summary>Zero for a command that does not block; <see cref="Timeout.InfiniteTimeSpan"/> for no limit.</summary>
    public static TimeSpan Of(KvValue[] command)
    {
        if (command is not [{ Length: >= ShortestName and <= LongestName } name, _, _, ..])
            return TimeSpan.Zero;
        return name.ToString().ToUpperInvariant() switch
        {
            "BLPOP" or "BRPOP" or "BLMOVE" or "BRPOPLPUSH" or "BZPOPMIN" or "BZPOPMAX" => Parse(command[^1], 1000),
            "BLMPOP" or "BZMPOP" => Parse(command[1], 1000),
            "KVWATCH" when command.Length == 5 => Parse(command[4], unitMs: 1),
            "XREAD" or "XREADGROUP" => OfStreamRead(command),
            _ => TimeSpan.Zero,
        };
    }

    /// <summary>The timeout argument of a blocking command, in milliseconds.</summary>
    public static long ToMilliseconds(TimeSpan timeout)
    {
        if (timeout == Timeout.InfiniteTimeSpan)
            return 0;
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(timeout, TimeSpan.Zero);
        return (long)Math.Ceiling(timeout.TotalMilliseconds);
    }

    /// <summary>The timeout argument of a blocking command, in seconds.</summary>
    public static double ToSeconds(TimeSpan timeout) => ToMilliseconds(timeout) / 1000.0;

    private static TimeSpan OfStreamRead(KvValue[] command)
    {
        for (var i = 1; i + 1 < command.Length; i++)
        {
            switch (command[i].ToString().ToUpperInvariant())
            {
                case "BLOCK":
                    return Parse(command[i + 1], unitMs: 1);
                case "GROUP":
                    i += 2;
                    break;
                case "STREAMS":
                    return TimeSpan.Zero;
            }
        }
        return TimeSpan.Zero;
    }

    // The node refuses a malformed timeout at once.
    private static TimeSpan Parse(KvValue argument, int unitMs)
    {
        if (!double.TryParse(argument.ToString(), NumberStyles.Float, CultureInfo.InvariantCulture, out var units)
            || !double.IsFinite(units) || units < 0)
            return TimeSpan.Zero;
        var ms = Math.Ceiling(units * unitMs);
        return ms == 0 || ms > Longest.TotalMilliseconds ? Timeout.InfiniteTimeSpan : TimeSpan.FromMilliseconds(ms);
    }
}
