using System.Runtime.InteropServices;

namespace KvStore.Core.Versioning;

/// <summary>
/// Names the values whose deadline is at or before a time, by entries up to a clock. The default names none.
/// </summary>
/// <param name="TimeMs">Unix milliseconds.</param>
/// <param name="Clock">A clock of versions.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct ExpiryBound(long TimeMs, ulong Clock)
{
    /// <summary>Whether it names all values that <paramref name="other"/> names.</summary>
    public bool Covers(ExpiryBound other) => TimeMs >= other.TimeMs && Clock >= other.Clock;

    /// <summary>The values that both name.</summary>
    public ExpiryBound Within(ExpiryBound other) => new(Math.Min(TimeMs, other.TimeMs), Math.Min(Clock, other.Clock));

    /// <summary>
    /// Adds it to bounds of which none covers another, and returns false if one covers it. A later time then goes with
    /// an earlier clock, so there are as many as times the clock was set back.
    /// </summary>
    internal bool AddTo(List<ExpiryBound> bounds)
    {
        var self = this;
        if (bounds.Exists(known => known.Covers(self)))
            return false;
        bounds.RemoveAll(Covers);
        bounds.Add(this);
        return true;
    }
}
