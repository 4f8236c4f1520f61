using System.Text.RegularExpressions;

namespace KvStore.Migration.Import.Text;

/// <summary>What the numbers in a column of expiry times are.</summary>
internal enum ExpiryKind
{
    /// <summary>Times to live.</summary>
    Duration,

    /// <summary>Unix times.</summary>
    Deadline,

    /// <summary>The name allows both, as "expires" does, so the size of a number decides.</summary>
    Either,
}

/// <summary>The meaning of a column's name, such as <c>ttl_hours</c>, <c>TTL (ms)</c> or <c>expiresAt</c>.</summary>
/// <param name="Kind">What its numbers are.</param>
/// <param name="UnitMs">The unit; null if the name does not say.</param>
internal sealed partial record ExpiryName(ExpiryKind Kind, long? UnitMs)
{
    public const string Units = "ms, seconds, minutes, hours, days, weeks or unix";

    private const int TimeoutMs = 10_000;

    private static readonly string[] DeadlineWords = ["at", "on", "until", "unix", "epoch", "timestamp", "ts", "date"];
    private static readonly string[] FillerWords = ["in", "after", "time", "left", "remaining", "value", "utc"];

    /// <summary>Whether the name begins with a word for expiry. <c>card_expiry</c> is an application's data.</summary>
    public bool IsAboutKey { get; private init; }

    /// <summary>Whether the name has a word that may be a unit, but is none that kv can convert.</summary>
    public bool HasUnknownUnit { get; private init; }

    // Names also come without separators, as in TTLSECONDS and expireat.
    [GeneratedRegex(@"\b(p?ttl|p?expir(?!ed)(ation|es(?!ec)|e|y))", RegexOptions.ExplicitCapture, TimeoutMs)]
    private static partial Regex ExpiryWord { get; }

    [GeneratedRegex(@"\P{L}+|(?<=\p{Ll})(?=\p{Lu})", RegexOptions.None, TimeoutMs)]
    private static partial Regex WordBoundary { get; }

    /// <summary>The meaning of <c>--ttl-unit</c>; null if it is none of <see cref="Units"/>.</summary>
    public static ExpiryName? OfOption(string unit) =>
        unit == "unix" ? new(ExpiryKind.Deadline, UnitMs: null)
        : UnitOf(unit) is { } unitMs ? new(ExpiryKind.Duration, unitMs)
        : null;

    public static ExpiryName Of(string name)
    {
        var spaced = WordBoundary.Replace(name, " ").ToLowerInvariant()
            .Replace("time to live", "ttl", StringComparison.Ordinal);
        var words = ExpiryWord.Replace(spaced, "$0 ").Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var at = Array.FindIndex(words, ExpiryWord.IsMatch);
        var stem = at < 0 ? "" : words[at];
        // A column that is only called "d" or "h" is not about days or hours.
        var unitMs = words is [[_]] ? null : words.Select(UnitOf).FirstOrDefault(static unit => unit is not null);
        var hasUnknownSuffix = at >= 0 && unitMs is null && !words[(at + 1)..].All(IsKnown);
        var kind = KindOf(stem, words);
        return new(kind, unitMs ?? ImpliedUnitOf(stem, kind))
        {
            IsAboutKey = at == 0,
            HasUnknownUnit = hasUnknownSuffix || words.Any(IsUnsupportedUnit),
        };
    }

    private static ExpiryKind KindOf(string stem, string[] words)
    {
        if (words.Any(DeadlineWords.Contains))
            return ExpiryKind.Deadline;
        var isAboutExpiry = stem.Contains("expir", StringComparison.Ordinal);
        return isAboutExpiry && !words.Contains("in") ? ExpiryKind.Either : ExpiryKind.Duration;
    }

    // As in Redis's commands. OAuth's expires_in is in seconds too.
    private static long? ImpliedUnitOf(string stem, ExpiryKind kind) =>
        stem.StartsWith('p') ? 1
        : stem.Length > 0 && kind == ExpiryKind.Duration ? 1000
        : null;

    private static bool IsKnown(string word) => DeadlineWords.Contains(word) || FillerWords.Contains(word);

    private static bool IsUnsupportedUnit(string word) =>
        word is "month" or "months" or "year" or "years" or "us" or "µs" or "ns" or "usec" or "nsec" or "ticks"
        || word.StartsWith("micro", StringComparison.Ordinal) || word.StartsWith("nano", StringComparison.Ordinal);

    // "m" could be minutes, months or milliseconds.
    private static long? UnitOf(string word) => word switch
    {
        "ms" or "msec" or "msecs" or "milli" or "millis" or "millisecond" or "milliseconds" => 1,
        "s" or "sec" or "secs" or "second" or "seconds" => 1000,
        "min" or "mins" or "minute" or "minutes" => 60_000,
        "h" or "hr" or "hrs" or "hour" or "hours" => 3_600_000,
        "d" or "day" or "days" => 86_400_000,
        "week" or "weeks" => 604_800_000,
        _ => null,
    };
}
