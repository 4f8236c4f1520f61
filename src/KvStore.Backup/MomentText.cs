using System.Globalization;
using System.Text.RegularExpressions;

namespace KvStore.Backup;

/// <summary>
/// Reads and writes the time of a restore. A time without a zone is refused, because a guess would be hours off.
/// <code>
/// moment = number unit { number unit } "ago" | date ("T" | " ") hh:mm[:ss[.fraction]] zone | "latest"
/// zone   = "Z" | "UTC" | "GMT" | ("+" | "-") hh[[:]mm]
/// </code>
/// </summary>
public static partial class MomentText
{
    private const int TimeoutMs = 10_000;

    private const RegexOptions Options =
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture;

    [GeneratedRegex(@"^((?<count>[0-9]{1,9}(\.[0-9]{1,3})?) *(?<unit>[a-z]+) *){1,5} ago$", Options, TimeoutMs)]
    private static partial Regex Relative { get; }

    [GeneratedRegex(
        @"^(?<on>\d{4}-\d\d-\d\d)[T ](?<at>\d\d?:\d\d(:\d\d([.,]\d{1,9})?)?) ?(?<zone>Z|UTC|GMT|[+-]\d\d(:?\d\d)?)?$",
        Options,
        TimeoutMs)]
    private static partial Regex Absolute { get; }

    /// <summary>The time in UTC, to the millisecond. It needs no quotes in a shell.</summary>
    public static string Of(DateTimeOffset moment) =>
        moment.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    /// <summary>Returns null for <c>latest</c>, which means the end of the history.</summary>
    /// <exception cref="FormatException">It is no time. The message is for the user.</exception>
    public static DateTimeOffset? Parse(string text, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(text);
        text = text.Trim();
        if (text.Equals("latest", StringComparison.OrdinalIgnoreCase))
            return null;
        return Before(now, Relative.Match(text)) ?? At(Absolute.Match(text)) ?? throw new FormatException(
            $"'{text}' is not a time; write \"10 minutes ago\", {Of(now)} or latest");
    }

    private static DateTimeOffset? Before(DateTimeOffset now, Match match)
    {
        var ms = match.Groups["count"].Captures.Zip(
            match.Groups["unit"].Captures,
            static (count, unit) => double.Parse(count.Value, CultureInfo.InvariantCulture) * MsOf(unit.Value)).Sum();
        return match.Success && ms <= now.ToUnixTimeMilliseconds() ? now.AddMilliseconds(-Math.Round(ms)) : null;
    }

    private static double MsOf(string unit) => unit.ToLowerInvariant() switch
    {
        "ms" or "millisecond" or "milliseconds" => 1,
        "s" or "sec" or "secs" or "second" or "seconds" => TimeSpan.MillisecondsPerSecond,
        "m" or "min" or "mins" or "minute" or "minutes" => TimeSpan.MillisecondsPerMinute,
        "h" or "hour" or "hours" => TimeSpan.MillisecondsPerHour,
        "d" or "day" or "days" => TimeSpan.MillisecondsPerDay,
        _ => double.PositiveInfinity,
    };

    private static DateTimeOffset? At(Match match)
    {
        if (!match.Success)
            return null;
        var zone = match.Groups["zone"].Value;
        if (zone.Length == 0)
            throw new FormatException($"'{match}' has no time zone; add Z for UTC, or an offset such as +02:00");
        var text = $"{match.Groups["on"]} {match.Groups["at"]}{(char.IsLetter(zone[0]) ? "Z" : zone)}";
        return DateTimeOffset.TryParse(text.Replace(',', '.'), CultureInfo.InvariantCulture, out var at) ? at : null;
    }
}
