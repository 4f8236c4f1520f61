namespace KvStore.Commands.Views.Settings;

/// <summary>
/// Reads the arguments of <c>loadmodule</c>, which were the only way to configure a module before Redis 8. They are
/// pairs of a name and a value.
/// </summary>
public static class ModuleArguments
{
    private static readonly Dictionary<string, string> Settings = new(StringComparer.OrdinalIgnoreCase)
    {
        ["RETENTION_POLICY"] = "ts-retention-policy",
        ["DUPLICATE_POLICY"] = "ts-duplicate-policy",
        ["COMPACTION_POLICY"] = "ts-compaction-policy",
        ["CHUNK_SIZE_BYTES"] = "ts-chunk-size-bytes",
        ["ENCODING"] = "ts-encoding",
        ["CHUNK_TYPE"] = "ts-encoding",
        ["IGNORE_MAX_TIME_DIFF"] = "ts-ignore-max-time-diff",
        ["IGNORE_MAX_VAL_DIFF"] = "ts-ignore-max-val-diff",
        ["ERROR_RATE"] = "bf-error-rate",
        ["bf-error-rate"] = "bf-error-rate",
        ["INITIAL_SIZE"] = "bf-initial-size",
        ["bf-initial-size"] = "bf-initial-size",
        ["CF_MAX_EXPANSIONS"] = "cf-max-expansions",
        ["cf-max-expansions"] = "cf-max-expansions",
    };

    /// <summary>The <see cref="ModuleDefaults"/> that they give. Like RedisTimeSeries, it looks anywhere.</summary>
    public static IEnumerable<(string Name, string Value)> Read(IReadOnlyList<string> arguments) =>
        arguments.Index()
            .Where(static word => Settings.ContainsKey(word.Item))
            .Select(word => (Settings[word.Item], arguments.ElementAtOrDefault(word.Index + 1) ?? ""));
}
