namespace KvStore.Scripting.Native;

/// <summary>
/// Decides how many instructions may run between two reads of the clock. One instruction can take time in proportion
/// to the data: <c>a &lt; b</c> reads whole strings, <c>next</c> may cross a whole table. So the interval shrinks as
/// the data grows, and the work between two checks stays bounded. No timer thread is involved: <c>lua_sethook</c> is
/// not thread-safe. This struct is part of <see cref="LuaMemory"/>, because only the allocator sees data grow.
/// </summary>
internal struct CheckInterval
{
    // With little data, the checks cost nothing measurable at this interval.
    private const int MaxInstructions = 1000;

    // The slowest work per byte is a comparison of strings of NULs, about 10 ns: a third of a second in all.
    private const long BytesBetweenChecks = 32 << 20;

    // Work on tables and stacks is at least this many times faster per byte.
    private const int TableDiscount = 32;

    // The cost above which the current interval is too long.
    private long _maxCost;

    /// <summary>The coroutine that is executing; 0 between calls.</summary>
    public nint Running { get; set; }

    /// <summary>The size of the longest string that the script can have.</summary>
    public long LongestStringBytes { get; set; }

    /// <summary>Starts the next interval of a coroutine.</summary>
    public void Start(nint state, long usedBytes)
    {
        var instructions = (int)Math.Clamp(BytesBetweenChecks / (Cost(usedBytes) + 1), 1, MaxInstructions);
        _maxCost = 2 * Math.Max(Cost(usedBytes), BytesBetweenChecks / MaxInstructions);
        LuaApi.SetHook(state, LuaMachine.CountHook, LuaApi.OnCount, instructions);
    }

    /// <summary>True when the data has outgrown the current interval.</summary>
    public readonly bool IsTooLong(long usedBytes) => Cost(usedBytes) > _maxCost;

    /// <summary>Ends the current interval: the clock is read before the next instruction.</summary>
    public void End()
    {
        if (Running != 0)
            LuaApi.SetHook(Running, LuaMachine.CountHook, LuaApi.OnCount, 1);
        _maxCost = long.MaxValue;
    }

    /// <summary>True from <see cref="End"/> until <see cref="Start"/>.</summary>
    public readonly bool HasEnded => _maxCost == long.MaxValue;

    private readonly long Cost(long usedBytes) => LongestStringBytes + (usedBytes / TableDiscount);
}
