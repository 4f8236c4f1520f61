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
    private readonly ManualResetEventSlim _stop = new(initialState: false, spinCount: 0);
    private readonly Thread _thread;

    // Not a timer: at a start, its callback may wait for a thread of the pool while a replay fills the memory.
    public MemoryWatch()
    {
        _thread = new(Run) { IsBackground = true, Name = "kv-memory" };
        _thread.Start();
    }

    public void Dispose()
    {
        _stop.Set();
        _thread.Join();
        _stop.Dispose();
    }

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

    private void Run()
    {
        for (var residentBytes = 0L; !_stop.Wait(_pressure.IntervalAt(residentBytes));)
            residentBytes = Check();
    }

    // Returns the resident size afterwards.
    private long Check()
    {
        var residentBytes = ResidentBytes();
        if (!_pressure.IsDue(residentBytes))
            return residentBytes;
        NativeHeap.Trim();
        if (_pressure.IsDue(ResidentBytes()))
            MemoryTrimmer.Collect();
        _pressure.OnReleased(residentBytes = ResidentBytes());
        return residentBytes;
    }
}
