namespace KvStore.Serving.Views;

/// <summary>The names by which scripts and functions declare their flags.</summary>
public static class ScriptFlagNames
{
    private static readonly (string Name, ScriptFlags Flag)[] Names =
    [
        ("no-writes", ScriptFlags.NoWrites),
        ("allow-oom", ScriptFlags.AllowOom),
        ("allow-stale", ScriptFlags.AllowStale),
        ("no-cluster", ScriptFlags.NoCluster),
        ("allow-cross-slot-keys", ScriptFlags.AllowCrossSlotKeys),
    ];

    /// <summary>The flag with a name; <see cref="ScriptFlags.None"/> if there is none.</summary>
    public static ScriptFlags Find(string name) => Array.Find(Names, n => n.Name == name).Flag;

    internal static string[] Of(ScriptFlags flags) =>
        [.. Names.Where(n => flags.HasFlag(n.Flag)).Select(static n => n.Name)];
}
