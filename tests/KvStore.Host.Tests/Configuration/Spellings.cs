using System.Globalization;
using KvStore.Hocon;

namespace KvStore.Host.Tests.Configuration;

/// <summary>The ways in which HOCON lets a user write one value. The first of each is the plainest.</summary>
internal static class Spellings
{
    public static string[] OfSize(decimal bytes) =>
    [
        Text(bytes, ""), Text(bytes, "b"), Text(bytes, " bytes"), Text(bytes / 1024, "k"), Text(bytes / 1024, "kb"),
        Text(bytes / 1024, "KiB"), Text(bytes / 1000, "KB"), Text(bytes / 1000, "kB"), Text(bytes / (1 << 20), "m"),
        Text(bytes / (1 << 20), "mb"), Text(bytes / 1_000_000, "MB"), Text(bytes / (1 << 30), "g"),
        Text(bytes / (1 << 30), "gb"),
    ];

    public static string[] OfDuration(decimal milliseconds) =>
    [
        Text(milliseconds, "ms"), Text(milliseconds, ""), Text(milliseconds, " milliseconds"),
        Text(milliseconds * 1000, "us"), Text(milliseconds * 1_000_000, "ns"), Text(milliseconds / 1000, "s"),
        Text(milliseconds / 1000, " seconds"),
    ];

    public static string[] OfSwitch(bool isOn) => isOn ? ["on", "yes", "true"] : ["off", "no", "false"];

    public static string[] OfNumber(decimal number) => [Text(number, ""), $"\"{Text(number, "")}\""];

    /// <summary>Every value that is no object, by its path.</summary>
    public static IEnumerable<(string Path, HoconNode Value)> Leaves(HoconObject section, string prefix = "") =>
        section.Entries.SelectMany(entry =>
        {
            var isPlain = entry.Key.All(static c => char.IsAsciiLetterOrDigit(c) || c == '-');
            var path = prefix + (isPlain ? entry.Key : $"\"{entry.Key}\"");
            return entry.Value is HoconObject inner ? Leaves(inner, path + ".") : [(path, entry.Value)];
        });

    private static string Text(decimal number, string unit) => number.ToString(CultureInfo.InvariantCulture) + unit;
}
