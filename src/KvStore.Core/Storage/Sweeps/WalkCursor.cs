using KvStore.Core.Slots;

namespace KvStore.Core.Storage.Sweeps;

/// <summary>
/// The passes of a walk over a partition. A collection only changes from packed to large, and a key's own entry covers
/// its members. So in this order a walk shows each entry that was there at its start, or one that has replaced it.
/// </summary>
internal enum WalkPass
{
    /// <summary>Expiry entries and packed members, by <see cref="BucketCursor"/>.</summary>
    Packed,

    /// <summary>The members of large sets, by the ids of their pages.</summary>
    Pages,

    /// <summary>The keys' own entries, by <see cref="BucketCursor"/>.</summary>
    Keys,
}

/// <summary>
/// A cursor within a partition: the pass in its two lowest bits, and the position above. 0 is both ends.
/// </summary>
internal static class WalkCursor
{
    private const int PassBits = 2;

    /// <summary>A client's cursor may have any bits, so the fourth value is the last pass too.</summary>
    public static WalkPass PassOf(ulong cursor) =>
        (WalkPass)Math.Min(cursor & ((1 << PassBits) - 1), (ulong)WalkPass.Keys);

    public static ulong PositionOf(ulong cursor) => cursor >> PassBits;

    public static ulong At(WalkPass pass, ulong position = 0) => (position << PassBits) | (ulong)pass;

    /// <summary>The cursor of a position in a pass, or the start of the next pass for position 0.</summary>
    public static ulong Next(WalkPass pass, ulong position) =>
        position != 0 ? At(pass, position) : pass == WalkPass.Keys ? 0 : At(pass + 1);

    /// <summary>Whether a walk comes to one cursor before another. Neither is the end.</summary>
    public static bool IsBefore(ulong one, ulong other) =>
        PassOf(one) != PassOf(other) ? PassOf(one) < PassOf(other)
        : PassOf(one) == WalkPass.Pages ? one < other
        : BucketCursor.HasPassed(PositionOf(other), PositionOf(one));
}
