namespace KvStore.Scripting.Sandbox;

/// <summary>What scripts may cost; <c>kv.scripts</c>.</summary>
public sealed record ScriptSettings
{
    /// <summary>
    /// <c>kv.scripts.time-limit</c>: for how long one may run. The store does nothing else meanwhile, so it is ended
    /// then.
    /// </summary>
    public TimeSpan TimeLimit { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// <c>kv.scripts.memory</c>: what all compiled scripts and the values of the one that runs may take.
    /// </summary>
    public long MemoryBytes { get; init; } = 128 * 1024 * 1024;

    /// <summary>
    /// <c>kv.scripts.keep</c>: how many scripts of EVAL are cached. The least recently run is evicted.
    /// </summary>
    public int MaxScripts { get; init; } = 4096;
}
