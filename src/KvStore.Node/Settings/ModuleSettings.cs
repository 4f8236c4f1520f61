using KvStore.Commands.Views.Settings;

namespace KvStore.Node;

/// <summary>Reads the <see cref="ModuleDefaults"/> from a configuration.</summary>
internal static class ModuleSettings
{
    /// <summary>Each value as CONFIG SET takes it.</summary>
    /// <exception cref="NodeSettingsException">A value is invalid.</exception>
    public static (string Name, string Value)[] Read(Config config)
    {
        var defaults = new ModuleDefaults();
        foreach (var (name, path) in ModuleDefaults.Paths)
        {
            var text = config.ReadText(path);
            if (defaults[name].Change(WithoutUnit(config, path, text)) is { } why)
                throw new NodeSettingsException($"{path} is '{text}': {why}.");
        }
        return [.. defaults.Settings.Select(static setting => (setting.Name, setting.Value))];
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
