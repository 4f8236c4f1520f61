namespace KvStore.Scripting.Tests;

/// <summary>A store with the real scripts.</summary>
internal static class Scripts
{
    public static TestStore Store(LuaScripts scripts) => new(scripts: scripts);

    public static LuaScripts Create(
        ScriptSettings? settings = null, Action<int, string>? log = null, TimeProvider? time = null) =>
        new(
            settings ?? new ScriptSettings(),
            time ?? new SteppingTime { StandsStill = true },
            seed: 7,
            log ?? ((_, _) => { }));

    /// <summary>Runs commands as <see cref="CommandScript"/> does.</summary>
    public static void Run(string script)
    {
        using var scripts = Create();
        using var store = Store(scripts);
        CommandScript.Run(store, script);
    }
}
