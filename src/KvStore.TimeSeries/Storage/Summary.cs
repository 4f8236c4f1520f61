using System.Runtime.InteropServices;
using KvStore.Commands.Views.Settings;

namespace KvStore.TimeSeries.Storage;

/// <summary>The numbers are stored, and are Redis's.</summary>
internal enum Aggregator : byte
{
    None,
    Min,
    Max,
    Sum,
    Avg,
    Count,
    First,
    Last,
    Range,
    StdP,
    StdS,
    VarP,
    VarS,
    Twa,
    CountNan,
    CountAll,
}

/// <summary>The names of the aggregators.</summary>
internal static class Aggregators
{
    private static readonly string[] Names = ["", .. CompactionPolicy.Aggregators];

    public static string NameOf(Aggregator aggregator) => Names[(int)aggregator];

    public static Aggregator Parse(string text) =>
        (Aggregator)Math.Max(Array.FindIndex(Names, name => name.Equals(text, StringComparison.OrdinalIgnoreCase)), 0);
}

/// <summary>Divides time into buckets. The first one may begin before time 0, and is then cut off.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct Buckets(long DurationMs, long Alignment)
{
    public long StartOf(long time) => Math.Max(UncutStartOf(time), 0);

    /// <summary>The last time in the bucket of a time.</summary>
    public long LastOf(long time) => Sample.Later(UncutStartOf(time), DurationMs - 1);

    private long UncutStartOf(long time)
    {
        var offset = (time - Alignment) % DurationMs;
        return time - (offset < 0 ? offset + DurationMs : offset);
    }
}

/// <summary>Enough of some samples, taken in either order, for every aggregator. A rule stores it as it is.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 1)]
internal struct Summary
{
    public long Numbers;
    public long NaNs;
    public double Sum;
    public double Squares;
    public double Min;
    public double Max;

    /// <summary>The area under the line from the first number to the last.</summary>
    public double Area;

    /// <summary>The running mean, for when the sum overflows.</summary>
    public double Mean;

    public long FirstTime;
    public double FirstValue;
    public long LastTime;
    public double LastValue;

    public readonly Sample First => Numbers > 0 ? new(FirstTime, FirstValue) : Sample.None;

    public readonly Sample Last => Numbers > 0 ? new(LastTime, LastValue) : Sample.None;

    /// <summary>The value on the line through two samples at a time.</summary>
    public static double Between(Sample a, Sample b, long time) =>
        a.Value + ((time - a.Time) * (b.Value - a.Value) / (b.Time - a.Time));

    public void Add(Sample sample)
    {
        var (time, value) = sample;
        if (double.IsNaN(value))
        {
            NaNs++;
            return;
        }
        if (Numbers++ == 0)
            (Min, Max, FirstTime, FirstValue, LastTime, LastValue) = (value, value, time, value, time, value);
        (Sum, Squares) = (Sum + value, Squares + (value * value));
        (Min, Max) = (Math.Min(Min, value), Math.Max(Max, value));
        Mean = double.IsFinite(Sum) ? Sum / Numbers : Mean + ((value / Numbers) - (Mean / Numbers));
        if (time >= LastTime)
            (Area, LastTime, LastValue) = (Area + ((LastValue + value) * (time - LastTime) / 2), time, value);
        else
            (Area, FirstTime, FirstValue) = (Area + ((FirstValue + value) * (FirstTime - time) / 2), time, value);
    }

    /// <summary>Whether it has a sample that an aggregator takes into account.</summary>
    public readonly bool Counts(Aggregator aggregator) => aggregator switch
    {
        Aggregator.CountNan => NaNs > 0,
        Aggregator.CountAll => NaNs > 0 || Numbers > 0,
        _ => Numbers > 0,
    };

    /// <summary>The result of any aggregator but <see cref="Aggregator.Twa"/>.</summary>
    public readonly double ValueOf(Aggregator aggregator) => aggregator switch
    {
        Aggregator.Sum => Sum,
        Aggregator.Count => Numbers,
        Aggregator.CountNan => NaNs,
        Aggregator.CountAll => Numbers + NaNs,
        _ when Numbers <= 0 => double.NaN,
        Aggregator.Min => Min,
        Aggregator.Max => Max,
        Aggregator.Range => Max - Min,
        Aggregator.First => FirstValue,
        Aggregator.Last => LastValue,
        Aggregator.VarP => Variance(),
        Aggregator.VarS => Numbers == 1 ? 0 : Variance() * Numbers / (Numbers - 1),
        Aggregator.StdP => Math.Sqrt(ValueOf(Aggregator.VarP)),
        Aggregator.StdS => Math.Sqrt(ValueOf(Aggregator.VarS)),
        _ => Mean,
    };

    /// <summary>The time-weighted average. It extends to each edge beyond which there is a sample.</summary>
    public readonly double Weighted(Sample before, long from, long to, Sample after)
    {
        var (area, start, end) = (Area, FirstTime, LastTime);
        if (before.Exists)
            (area, start) = (area + ((Between(before, First, from) + FirstValue) * (FirstTime - from) / 2), from);
        if (after.Exists)
            (area, end) = (area + ((Between(Last, after, to) + LastValue) * (to - LastTime) / 2), to);
        return start == end ? LastValue : area / (end - start);
    }

    // Rounded as Redis does, but never below zero.
    private readonly double Variance() =>
        Math.Max((Squares - (2 * Sum * Sum / Numbers) + (Mean * Mean * Numbers)) / Numbers, 0);
}
