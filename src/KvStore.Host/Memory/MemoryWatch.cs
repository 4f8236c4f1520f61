using System.Globalization;
using KvStore.Node.Observation;

namespace KvStore.Host.Memory;

/// <summary>
/// Returns unused memory to the system under <see cref="MemoryPressure"/>, also during a load or a replay. No account
/// has the holes between malloc's blocks, which can take half as much as long values do, or the collector's garbage.
/// </summary>
internal sealed class MemoryWatch : IDisposable
{
    private readonly MemoryPressure _pressure = new(MachineMemory.PhysicalBytes);
    private readonly ITimer _timer;

    public MemoryWatch(TimeProvider time)
    {
        var never = Timeout.InfiniteTimeSpan;
        _timer = time.CreateTimer(static watch => ((MemoryWatch)watch!).Check(), this, never, never);
        _timer.Change(_pressure.IntervalAt(residentBytes: 0), never);
    }

    public void Dispose() => _timer.Dispose();

    // Without the pages of files, which the system can drop.
    private static long ResidentBytes()
    {
        if (!OperatingSystem.IsLinux())
            return Environment.WorkingSet;
        try
        {
            var pages = File.ReadAllText("/proc/self/statm").Split(' ');
            return (Number(pages[1]) - Number(pages[2])) * Environment.SystemPageSize;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // Such as when clients have taken all descriptors.
            return 0;
        }

        static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
    }

    private void Check()
    {
        var residentBytes = ResidentBytes();
        if (_pressure.IsDue(residentBytes))
        {
            NativeHeap.Trim();
            if (_pressure.IsDue(ResidentBytes()))
                MemoryTrimmer.Collect();
            _pressure.OnReleased(residentBytes = ResidentBytes());
        }
        _timer.Change(_pressure.IntervalAt(residentBytes), Timeout.InfiniteTimeSpan);
    }
}
