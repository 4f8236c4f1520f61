using KvStore.Commands.Views.Settings;

namespace KvStore.Node;

/// <summary>The <see cref="ModuleDefaults"/> of a configuration.</summary>
/// <param name="Values">The names and values, as CONFIG SET takes them.</param>
public sealed record ModuleSettings(IReadOnlyList<(string Name, string Value)> Values)
{
    /// <inheritdoc/>
    public bool Equals(ModuleSettings? other) => other is not null && Values.SequenceEqual(other.Values);

    /// <inheritdoc/>
    public override int GetHashCode() => Values.Count;

    internal static ModuleSettings Of(ModuleDefaults defaults) =>
        new([.. defaults.Settings.Select(static setting => (setting.Name, setting.Value))]);

    /// <summary>Reads them from a configuration.</summary>
    /// <exception cref="NodeSettingsException">A value is invalid.</exception>
    internal static ModuleSettings Read(Config config)
    {
        var defaults = new ModuleDefaults();
        foreach (var (name, path) in ModuleDefaults.Paths)
        {
            var text = config.ReadText(path);
            if (defaults[name].Change(WithoutUnit(config, path, text)) is { } why)
                throw new NodeSettingsException($"{path} is '{text}': {why}.");
        }
        return Of(defaults);
    }

    // A plain number may be more milliseconds than a TimeSpan holds.
    private static string WithoutUnit(Config config, string path, string text) => path switch
    {
        _ when long.TryParse(text, provider: null, out _) => text,
        "kv.time-series.retention" or "kv.time-series.ignore-max-time-diff" =>
            $"{(long)config.ReadDuration(path).TotalMilliseconds}",
        "kv.time-series.chunk-size" => $"{config.ReadSize(path)}",
        _ => text,
    };
}
