namespace KvStore.Host.Memory;

/// <summary>Decides when a process that nears its machine's memory should release what it does not use.</summary>
/// <param name="machineBytes">The memory of the machine or container.</param>
internal sealed class MemoryPressure(long machineBytes)
{
    /// <summary>About the fastest that a load or a replay takes memory.</summary>
    private const long GrowthBytesPerMs = 1 << 20;

    private const long ShortestIntervalMs = 20;
    private const long LongestIntervalMs = 1_000;

    private readonly long _highBytes = machineBytes - Math.Max(machineBytes / 8, 64 << 20);

    // Data alone may be above the high mark, and another release would then free nothing.
    private readonly long _stepBytes = machineBytes / 32;
    private long _leastBytes;

    private long DueBytes => Math.Max(_highBytes, _leastBytes + _stepBytes);

    /// <summary>Whether to release memory at this resident size.</summary>
    public bool IsDue(long residentBytes)
    {
        _leastBytes = Math.Min(_leastBytes, residentBytes);
        return residentBytes >= DueBytes;
    }

    public void OnReleased(long residentBytes) => _leastBytes = residentBytes;

    /// <summary>The time in which the process cannot grow enough for the next release.</summary>
    public TimeSpan IntervalAt(long residentBytes) => TimeSpan.FromMilliseconds(
        Math.Clamp((DueBytes - residentBytes) / GrowthBytesPerMs, ShortestIntervalMs, LongestIntervalMs));
}
