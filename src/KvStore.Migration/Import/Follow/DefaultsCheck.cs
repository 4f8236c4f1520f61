using System.Globalization;
using KvStore.Client;
using KvStore.Commands.Views.Settings;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Redis;

namespace KvStore.Migration.Import.Follow;

/// <summary>
/// Compares the <see cref="ModuleDefaults"/> of a source and a target. Redis replicates a <c>TS.ADD</c> or
/// <c>CF.ADD</c> without them, so with others the target would lack compacted series, samples or items.
/// </summary>
internal static class DefaultsCheck
{
    /// <summary>From this version on, a module has settings beside its arguments.</summary>
    private const int FirstWithSettings = 79_900;

    private static readonly KvValue[] Question = ["CONFIG", "GET", "ts-*", "bf-*", "cf-*"];

    /// <summary>Returns a warning if a server does not show its settings, or else null.</summary>
    /// <exception cref="FailedException">They differ.</exception>
    public static async Task<string?> RunAsync(SourceNode source, SourceNode target)
    {
        var modules = ((await source.AskAsync("HELLO", "3")).Find("modules")?.Items ?? [])
            .Where(static module => PrefixesOf(module).Length > 0).ToList();
        if (modules.Count == 0)
            return null;
        var (theirs, ours) = (await source.TryAsync(Question), await target.TryAsync(Question));
        var needsSettings = modules.Exists(static module => module.Find("ver")?.Integer >= FirstWithSettings);
        if (ours is null || (theirs is null && needsSettings))
        {
            return $"the {(ours is null ? "target" : "source")} refuses CONFIG GET, so check yourself that ts-*, bf-* "
                + "and cf-* are equal on both sides; with other settings, new series and filters differ";
        }
        var arguments = modules.SelectMany(static module =>
            ModuleArguments.Read([.. (module.Find("args")?.Items ?? []).Select(static word => $"{word}")]));
        var (wanted, actual) = (Read(arguments.Concat(ValuesIn(theirs))), Read(ValuesIn(ours)));
        var prefixes = modules.SelectMany(PrefixesOf).ToList();
        var changes = wanted
            .Where(pair => prefixes.Exists(prefix => pair.Key.StartsWith(prefix, StringComparison.Ordinal)))
            .Where(pair => !AreEqual(pair.Key, pair.Value, actual[pair.Key]))
            .Select(static pair => $"{pair.Key} \"{pair.Value}\"").ToList();
        return changes.Count == 0 ? null : throw new FailedException(
            "the source's modules have other defaults than the target, so its writes would give other data here; "
                + $"at the target, run CONFIG SET {string.Join(' ', changes)}");
    }

    private static string[] PrefixesOf(Reply module) => module.Find("name")?.ToString() switch
    {
        "timeseries" => ["ts-"],
        "bf" => ["bf-", "cf-"],
        _ => [],
    };

    private static IEnumerable<(string Name, string Value)> ValuesIn(Reply? settings) =>
        from row in ModuleDefaults.Paths
        let value = settings?.Find(row.Name)
        where value is not null
        select (row.Name, $"{value}");

    // Each setting as a node would show it. A value that a node refuses stays as it is, and so differs.
    private static Dictionary<string, string> Read(IEnumerable<(string Name, string Value)> given)
    {
        var defaults = new ModuleDefaults();
        var values = defaults.Settings.ToDictionary(static s => s.Name, static s => s.Value, StringComparer.Ordinal);
        foreach (var (name, value) in given)
            values[name] = defaults[name].Change(value) is null ? defaults[name].Value : value;
        values.Remove(ModuleDefaults.LayoutName);
        return values;
    }

    // Redis shows only six decimals of this threshold.
    private static bool AreEqual(string name, string one, string other) =>
        name == "ts-ignore-max-val-diff" ? Rounded(one) == Rounded(other) : one == other;

    private static string Rounded(string text) => double.TryParse(text, CultureInfo.InvariantCulture, out var number)
        ? number.ToString("F6", CultureInfo.InvariantCulture)
        : text;
}
