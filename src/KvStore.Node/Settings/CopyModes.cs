using KvStore.Core.Replication.Context;

namespace KvStore.Node;

/// <summary>The words for a <see cref="CopyMode"/>.</summary>
internal static class CopyModes
{
    public const string Path = "kv.consistency.wait-for-copy";

    private const string Auto = "auto";

    /// <summary>Those of CONFIG, in the order of the modes.</summary>
    public static readonly string[] Choices = ["no", Auto, "yes"];

    /// <summary>Reads the setting.</summary>
    /// <exception cref="NodeSettingsException">It is neither auto nor a switch.</exception>
    public static CopyMode Read(Config config)
    {
        if (config.ReadText(Path).Equals(Auto, StringComparison.OrdinalIgnoreCase))
            return CopyMode.Auto;
        return config.ReadSwitch(Path, expected: "auto, on or off") ? CopyMode.On : CopyMode.Off;
    }

    public static string ChoiceOf(CopyMode mode) => Choices[(int)mode];

    public static CopyMode OfChoice(string choice) => (CopyMode)Array.IndexOf(Choices, choice);

    /// <summary>As a configuration file has a choice.</summary>
    public static string InFile(string choice) => $"{OfChoice(choice)}".ToLowerInvariant();
}
