using KvStore.Node;

namespace KvStore.Host.Configuration;

/// <summary>Reads <c>kv.logging.format</c>.</summary>
internal static class LogFormat
{
    private const string Setting = "kv.logging.format";

    /// <summary>Whether nodes log one JSON object a line.</summary>
    /// <exception cref="NodeSettingsException">There is no format of that name.</exception>
    public static bool IsJson(Config config) => config.GetString(Setting) switch
    {
        "text" => false,
        "json" => true,
        var other => throw new NodeSettingsException($"{Setting} is '{other}'; it must be text or json."),
    };
}
