using static KvStore.Client.KvCommands;

namespace KvStore.Client;

/// <summary>A way to combine bitmaps.</summary>
public enum KvBitOperation
{
    /// <summary>The bits that are set in all.</summary>
    And,

    /// <summary>The bits that are set in any.</summary>
    Or,

    /// <summary>The bits that are set in an odd number of them.</summary>
    Xor,

    /// <summary>The inverse of a single bitmap.</summary>
    Not,
}

/// <summary>
/// Strings as bitmaps. Offsets are in bits, and 0 is the highest bit of the first byte. Ranges include both ends, and
/// negative ends count from the last bit.
/// </summary>
public static class KvBitmapCommands
{
    /// <summary>Sets or clears a bit, and returns its previous value.</summary>
    public static Task<bool> BitSetAsync(
        this KvCommands kv, KvValue key, long offset, bool bit = true, CancellationToken cancellation = default) =>
        kv.Write(["SETBIT", key, offset, bit ? 1 : 0], IsOne, cancellation);

    /// <summary>Returns a bit; false beyond the end of the string.</summary>
    public static Task<bool> BitGetAsync(
        this KvCommands kv, KvValue key, long offset, CancellationToken cancellation = default) =>
        kv.Read(["GETBIT", key, offset], IsOne, cancellation);

    /// <summary>Counts the set bits in a range; by default in the whole string.</summary>
    public static Task<long> BitCountAsync(
        this KvCommands kv, KvValue key, long start = 0, long stop = -1, CancellationToken cancellation = default) =>
        kv.Read(["BITCOUNT", key, start, stop, "BIT"], Integer, cancellation);

    /// <summary>
    /// Returns the offset of the first such bit in a range of the string; null if there is none. A missing key has a
    /// clear bit at 0.
    /// </summary>
    public static Task<long?> BitPositionAsync(
        this KvCommands kv, KvValue key, bool bit = true, long start = 0, long stop = -1,
        CancellationToken cancellation = default) =>
        kv.Read(["BITPOS", key, bit ? 1 : 0, start, stop, "BIT"], NaturalOrNull, cancellation);

    /// <summary>Stores a combination of bitmaps, and returns its length in bytes.</summary>
    public static Task<long> BitCombineAsync(
        this KvCommands kv, KvBitOperation operation, KvValue destination, KvValue[] keys,
        CancellationToken cancellation = default) =>
        kv.Write(["BITOP", operation.ToString(), destination, .. keys], Integer, cancellation);

    /// <summary>
    /// Returns the integer at an offset. Its type is <c>i1</c> to <c>i64</c> if signed, or <c>u1</c> to <c>u63</c>.
    /// </summary>
    public static Task<long> BitFieldGetAsync(
        this KvCommands kv, KvValue key, string type, long offset, CancellationToken cancellation = default) =>
        kv.Read(["BITFIELD_RO", key, "GET", type, offset], First, cancellation);

    /// <summary>Sets the integer at an offset, and returns the previous one.</summary>
    public static Task<long> BitFieldSetAsync(
        this KvCommands kv, KvValue key, string type, long offset, long value,
        CancellationToken cancellation = default) =>
        kv.Write(["BITFIELD", key, "SET", type, offset, value], First, cancellation);

    /// <summary>Adds to the integer at an offset, and returns the sum. An overflow wraps around.</summary>
    public static Task<long> BitFieldIncrementAsync(
        this KvCommands kv, KvValue key, string type, long offset, long by = 1,
        CancellationToken cancellation = default) =>
        kv.Write(["BITFIELD", key, "INCRBY", type, offset, by], First, cancellation);

    private static long First(Reply reply) => Integer(Item(reply, 0));
}
