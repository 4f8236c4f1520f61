using System.Globalization;

namespace KvStore.Commands.Views.Settings;

/// <summary>One rule of a <see cref="CompactionPolicy"/>. The aggregator's name is in lower case.</summary>
internal sealed record PolicyRule(string Aggregator, long BucketMs, long RetentionMs, long AlignmentMs);

/// <summary>
/// Reads and writes <c>ts-compaction-policy</c>, the rules that a series gets when a sample creates it.
/// <code>
/// policy = [ rule { ";" rule } ]
/// rule   = aggregator ":" bucket ":" retention [ ":" alignment ]
/// time   = "0" | digits ( "m" | "s" | "M" | "h" | "d" )       "m" is milliseconds, and "M" minutes
/// </code>
/// </summary>
internal static class CompactionPolicy
{
    /// <summary>The first sample of a series copies its labels once for each rule, in one write.</summary>
    public const int MaxRules = 64;

    private static readonly (char Letter, long Ms)[] Units =
        [('d', 86_400_000), ('h', 3_600_000), ('M', 60_000), ('s', 1_000), ('m', 1)];

    /// <summary>The names of the aggregators of time series, in the order of their stored numbers, from 1.</summary>
    public static IReadOnlyList<string> Aggregators { get; } =
    [
        "min", "max", "sum", "avg", "count", "first", "last", "range", "std.p", "std.s", "var.p", "var.s", "twa",
        "countnan", "countall",
    ];

    /// <summary>Returns null if the text is no policy, or has too many rules.</summary>
    public static PolicyRule[]? Parse(string text)
    {
        var parts = text.Split(';', MaxRules + 1, StringSplitOptions.RemoveEmptyEntries);
        PolicyRule[] rules = [.. parts.Select(ParseRule).OfType<PolicyRule>()];
        return rules.Length == parts.Length && rules.Length <= MaxRules ? rules : null;
    }

    public static string Format(IEnumerable<PolicyRule> rules) => string.Join(';', rules.Select(static rule =>
        $"{rule.Aggregator}:{FormatTime(rule.BucketMs)}:{FormatTime(rule.RetentionMs)}"
            + (rule.AlignmentMs > 0 ? $":{FormatTime(rule.AlignmentMs)}" : "")));

    private static PolicyRule? ParseRule(string text)
    {
        var parts = text.Split(':', 5, StringSplitOptions.RemoveEmptyEntries);
        if (parts.Length is not (3 or 4) || !Aggregators.Contains(parts[0], StringComparer.OrdinalIgnoreCase))
            return null;
        var times = (ParseTime(parts[1]), ParseTime(parts[2]), parts.Length == 4 ? ParseTime(parts[3]) : 0);
        return times is ( > 0 and var bucketMs, { } retentionMs, { } alignmentMs)
            ? new(parts[0].ToLowerInvariant(), bucketMs, retentionMs, alignmentMs)
            : null;
    }

    private static long? ParseTime(string text)
    {
        if (!text.AsSpan().ContainsAnyExcept('0'))
            return 0;
        var unitMs = Array.Find(Units, unit => unit.Letter == text[^1]).Ms;
        if (unitMs == 0 || !long.TryParse(text[..^1], NumberStyles.None, CultureInfo.InvariantCulture, out var count))
            return null;
        return count <= long.MaxValue / unitMs ? count * unitMs : null;
    }

    private static string FormatTime(long ms)
    {
        var (letter, unitMs) = Array.Find(Units, unit => ms % unit.Ms == 0);
        return $"{ms / unitMs}{letter}";
    }
}
