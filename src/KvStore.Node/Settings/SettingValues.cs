using System.Globalization;
using KvStore.Hocon;

namespace KvStore.Node;

/// <summary>
/// Reads typed settings from their text. Akka.NET's own readers lack fractions, several units, <c>yes</c> and
/// <c>no</c>, and their errors do not name the setting.
/// </summary>
public static class SettingValues
{
    /// <summary>Reads a size in bytes.</summary>
    /// <exception cref="NodeSettingsException">It is missing, or no size.</exception>
    public static long ReadSize(this Config config, string path) =>
        Read(config, path, HoconUnits.ParseByteSize, "a size in bytes such as 512, 64k or 1.5g");

    /// <summary>Reads a duration.</summary>
    /// <exception cref="NodeSettingsException">It is missing, or no duration.</exception>
    public static TimeSpan ReadDuration(this Config config, string path) =>
        Read(config, path, HoconUnits.ParseDuration, "a duration such as 500ms, 5s or 10 minutes");

    /// <summary>Reads a boolean.</summary>
    /// <exception cref="NodeSettingsException">It is missing, or no boolean.</exception>
    public static bool ReadSwitch(this Config config, string path) =>
        Read(config, path, HoconUnits.ParseBoolean, "on or off");

    /// <summary>The same for a setting that has further values, which an error must name.</summary>
    internal static bool ReadSwitch(this Config config, string path, string expected) =>
        Read(config, path, HoconUnits.ParseBoolean, expected);

    /// <summary>Reads a whole number.</summary>
    /// <exception cref="NodeSettingsException">It is missing, or no such number.</exception>
    public static int ReadNumber(this Config config, string path) => Read<int>(
        config,
        path,
        static text => int.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out var n) ? n : null,
        "a whole number");

    /// <summary>Reads any single value.</summary>
    /// <exception cref="NodeSettingsException">It is missing, or a list or an object.</exception>
    internal static string ReadText(this Config config, string path) =>
        TextOf(config, path) ?? throw new NodeSettingsException($"{path} must be a single value.");

    private static T Read<T>(Config config, string path, Func<string, T?> parse, string expected)
        where T : struct
    {
        ArgumentNullException.ThrowIfNull(config);
        var text = TextOf(config, path) ?? throw new NodeSettingsException($"{path} must be {expected}.");
        return parse(text) ?? throw new NodeSettingsException($"{path} is '{text}'; it must be {expected}.");
    }

    // Null for a list or an object. The embedded engine throws instead, with a place in the flat text, not the user's.
    private static string? TextOf(Config config, string path)
    {
        try
        {
            return config.GetString(path);
        }
        catch (HoconException)
        {
            return null;
        }
    }
}
