namespace KvStore.Commands.Values;

/// <summary>The part of a value that two indices mean, both included; negative ones count from its end.</summary>
/// <param name="First">The first, from 0.</param>
/// <param name="Last">The last; before the first where nothing is meant.</param>
internal readonly record struct IndexRange(long First, long Last)
{
    /// <summary>True where nothing is meant.</summary>
    public bool IsEmpty => First > Last;

    /// <summary>Cuts indices as clients give them to what there is.</summary>
    /// <param name="first">The first.</param>
    /// <param name="last">The last.</param>
    /// <param name="length">How many there are.</param>
    /// <param name="cutsFirst">
    /// Whether two that are before the beginning both come to mean the first one, though they stand in the wrong order:
    /// so does BITPOS.
    /// </param>
    public static IndexRange Resolve(long first, long last, long length, bool cutsFirst = false)
    {
        if (first < 0 && last < 0 && first > last && !cutsFirst)
            return new IndexRange(0, -1);
        if (first < 0)
            first = Math.Max(first + length, 0);
        if (last < 0)
            last = Math.Max(last + length, 0);
        return new IndexRange(first, Math.Min(last, length - 1));
    }
}
