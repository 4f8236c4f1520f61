using KvStore.Commands.Views.Settings;
using KvStore.Serving.Views;
using KvStore.Serving.Views.Settings;

namespace KvStore.Serving.Pipeline;

/// <summary>
/// The settings of CONFIG SET that have no path of their own in a configuration. A value is checked before a node
/// exists, by setting it in a table that belongs to none.
/// </summary>
public static class StartSettings
{
    private static readonly SettingTable Known = Detached();

    /// <summary>Whether this is the name of such a setting.</summary>
    public static bool Has(string name) => Known.Find(name) is { CanChange: true };

    /// <summary>Returns null if CONFIG SET accepts the value, or else the reason.</summary>
    public static string? Check(string name, string value) => Has(name)
        ? Detached().Find(name)!.Change(value)
        : "CONFIG SET cannot change it, or it has a setting of its own";

    /// <summary>Gives checked values to a node, before it shares its settings, so that they are its own.</summary>
    public static void Apply(CommandParts node, IEnumerable<(string Name, string Value)> values)
    {
        ArgumentNullException.ThrowIfNull(node);
        ArgumentNullException.ThrowIfNull(values);
        foreach (var (name, value) in values)
            node.Settings.Find(name)!.Change(value);
    }

    private static SettingTable Detached() => new(
    [
        .. CommonSettings.Of(new(), new(), new(), new(TimeProvider.System)),
        .. new EncodingLimits().Settings,
        Range("busy-reply-threshold", 0, long.MaxValue),
        Range("lua-time-limit", 0, long.MaxValue),
        Range("search-timeout", 1, CommandParts.MaxSearchTimeoutMs),
        Range("acllog-max-len", 0, IUsers.MaxLogLength),
    ]);

    private static Setting Range(string name, long min, long max) =>
        Setting.Number(name, min, max, static () => 0, static _ => { });
}
