namespace KvStore.Core.Versioning;

/// <summary>
/// A leader answers a write at level one at once, so no boundary may drop it. Such a write has an odd clock, and every
/// other write an even one. Beyond a boundary it loses only its number, and sync sessions then spread it.
/// </summary>
public static class LocalWrites
{
    /// <summary>Whether a write in the stream of a term is at level one.</summary>
    public static bool Include(ulong writtenClock) => ulong.IsOddInteger(writtenClock);
}
