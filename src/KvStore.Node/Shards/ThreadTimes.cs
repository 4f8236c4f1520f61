using System.Runtime.InteropServices;

namespace KvStore.Node.Shards;

/// <summary>
/// Adds up the processor time of the threads that read it. With epoll the store has one thread, and otherwise it moves
/// between a few workers. .NET reports a thread's time only by listing all threads of the process.
/// </summary>
internal sealed partial class ThreadTimes
{
    /// <summary>Workers end when they are idle, so the table is emptied when it has this many.</summary>
    private const int MaxThreads = 64;

    private const int ThreadClockOfLinux = 3;
    private const int ThreadClockOfMacOS = 16;
    private const nint CurrentThreadOfWindows = -2;

    private readonly Dictionary<Thread, TimeSpan> _last = [];
    private TimeSpan _total;

    /// <summary>The sum so far. A thread counts from its first call on.</summary>
    public TimeSpan Read()
    {
        var used = OfCurrentThread();
        if (_last.TryGetValue(Thread.CurrentThread, out var before))
            _total += used - before;
        else if (_last.Count == MaxThreads)
            _last.Clear();
        _last[Thread.CurrentThread] = used;
        return _total;
    }

    // Zero if the system does not tell.
    private static TimeSpan OfCurrentThread()
    {
        if (OperatingSystem.IsWindows())
        {
            return GetThreadTimes(CurrentThreadOfWindows, out _, out _, out var kernel, out var user) != 0
                ? new(kernel + user)
                : TimeSpan.Zero;
        }
        return ClockGetTime(OperatingSystem.IsMacOS() ? ThreadClockOfMacOS : ThreadClockOfLinux, out var time) == 0
            ? new((time.Seconds * TimeSpan.TicksPerSecond) + (time.Nanoseconds / TimeSpan.NanosecondsPerTick))
            : TimeSpan.Zero;
    }

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int ClockGetTime(int clock, out TimeSpec time);

    [LibraryImport("kernel32")]
    private static partial int GetThreadTimes(
        nint thread, out long created, out long exited, out long kernel, out long user);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct TimeSpec(nint Seconds, nint Nanoseconds);
}
