using System.Runtime.InteropServices;

namespace KvStore.TimeSeries.Storage;

/// <summary>A value at a Unix time in milliseconds, which is never negative.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct Sample(long Time, double Value)
{
    /// <summary>No sample. In a sequence, it marks a place where a long command may let others run.</summary>
    public static Sample None => new(-1, 0);

    public bool Exists => Time >= 0;

    /// <summary>Adds a span that is not negative to a time, and stops at the last time.</summary>
    public static long Later(long time, long span) => time > long.MaxValue - span ? long.MaxValue : time + span;
}
