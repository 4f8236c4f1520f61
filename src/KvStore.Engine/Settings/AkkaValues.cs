using System.Globalization;
using KvStore.Hocon;

namespace KvStore.Engine.Settings;

/// <summary>
/// Checks one <c>akka</c> value, and spells it as Akka.NET's HOCON reader needs it. The packages do not declare the
/// types of their settings, so the default shows the type, and the lists here name the exceptions by their last key.
/// </summary>
internal static class AkkaValues
{
    private static readonly string[] SwitchOrDuration =
    [
        "allow-weakly-up-members", "auto-down-unreachable-after", "down-all-when-unstable", "down-removal-margin",
        "publish-stats-interval", "shutdown-after-unsuccessful-join-seed-nodes", "log-dead-letters-suspend-duration",
    ];

    private static readonly string[] SwitchOrSize = ["log-frame-size-exceeding", "chunk-large-messages"];

    private static readonly string[] SwitchOrCount = ["log-dead-letters", "log-buffer-size-exceeding"];

    private static readonly string[] Periods =
        ["gossip-interval", "heartbeat-interval", "actions-interval", "reaper-interval", "stable-after"];

    /// <summary>The value at <paramref name="path"/> in Akka.NET's spelling; null where any text will do.</summary>
    /// <param name="chosen">The user's settings.</param>
    /// <param name="path">The setting.</param>
    /// <param name="example">Its default.</param>
    /// <exception cref="HoconException">The value is not of the setting's type.</exception>
    public static string? Rewrite(HoconObject chosen, string path, string example)
    {
        var key = path[(path.LastIndexOf('.') + 1)..];
        var isSwitch = HoconUnits.ParseBoolean(chosen.GetString(path)) is not null;
        if (SwitchOrDuration.Contains(key))
            return isSwitch ? Switch(chosen, path) : Duration(chosen, path);
        if (SwitchOrSize.Contains(key))
            return isSwitch ? Switch(chosen, path) : Size(chosen, path);
        if (SwitchOrCount.Contains(key))
            return isSwitch ? Switch(chosen, path) : Count(chosen, path);
        if (key is "loglevel" or "stdout-loglevel")
            return Level(chosen, path);
        if (key is "app-version")
            return Version(chosen, path);
        if (key.EndsWith("-class", StringComparison.Ordinal))
            return TypeName(chosen, path);
        if (HoconUnits.ParseBoolean(example) is not null)
            return Switch(chosen, path);
        if (double.TryParse(example, NumberStyles.Float, CultureInfo.InvariantCulture, out _))
            return Number(chosen, path, key, example);
        // "m" is minutes as well as mebibytes.
        if (HoconUnits.ParseDuration(example) is not null && !key.EndsWith("-size", StringComparison.Ordinal))
            return Duration(chosen, path);
        return HoconUnits.ParseByteSize(example) is not null ? Size(chosen, path) : null;
    }

    /// <summary>An error at the place of a value.</summary>
    public static HoconException Wrong(HoconObject chosen, string path, string reason) =>
        new(chosen.Find(path)!.Position, $"{path} is '{chosen.GetString(path)}'; {reason}");

    private static string Switch(HoconObject chosen, string path) => chosen.GetBoolean(path) ? "on" : "off";

    private static string Size(HoconObject chosen, string path) => $"{chosen.GetByteSize(path)}b";

    private static string Count(HoconObject chosen, string path) =>
        chosen.GetInt(path).ToString(CultureInfo.InvariantCulture);

    private static string Number(HoconObject chosen, string path, string key, string example)
    {
        // A few durations have a bare number as their default.
        if (key is "timeout" or "reaper-interval")
            return Duration(chosen, path);
        return example.Contains('.', StringComparison.Ordinal) || key is "parallelism-factor"
            ? chosen.GetDouble(path).ToString(CultureInfo.InvariantCulture)
            : Count(chosen, path);
    }

    private static string Duration(HoconObject chosen, string path)
    {
        var duration = chosen.GetDuration(path);
        var isInfinite = duration == Timeout.InfiniteTimeSpan;
        // Akka.Cluster schedules timers with its durations.
        if (path.StartsWith("akka.cluster.", StringComparison.Ordinal))
        {
            if (isInfinite)
                throw Wrong(chosen, path, "it must be finite");
            if (duration == TimeSpan.Zero
                && Array.Exists(Periods, key => path.EndsWith(key, StringComparison.Ordinal)))
                throw Wrong(chosen, path, "it must be longer than 0");
        }
        return isInfinite ? "infinite" : $"{(long)Math.Ceiling(duration.TotalMilliseconds)}ms";
    }

    private static string Level(HoconObject chosen, string path) => chosen.GetString(path).ToUpperInvariant() switch
    {
        "WARN" => "WARNING",
        ("DEBUG" or "INFO" or "WARNING" or "ERROR" or "OFF") and var level => level,
        _ => throw Wrong(chosen, path, "it may be DEBUG, INFO, WARNING, ERROR or OFF"),
    };

    private static string Version(HoconObject chosen, string path)
    {
        var text = chosen.GetString(path);
        try
        {
            return text is "assembly-version" ? text : Akka.Util.AppVersion.Create(text).Version;
        }
        catch (Exception error) when (error is FormatException or ArgumentException or OverflowException)
        {
            throw Wrong(chosen, path, "it must be a version such as 1.2.3");
        }
    }

    private static string TypeName(HoconObject chosen, string path)
    {
        var name = chosen.GetString(path);
        // These two have a built-in behaviour without a class.
        if (name.Length == 0 && path is ("akka.cluster.downing-provider-class" or "akka.stdout-logger-class"))
            return name;
        try
        {
            if (Type.GetType(name) is not null)
                return name;
        }
        catch (Exception error) when (error is ArgumentException or IOException)
        {
            // The name of the assembly is malformed.
        }
        throw Wrong(chosen, path, "that class can't be loaded; name it as \"Namespace.Class, Assembly\"");
    }
}
