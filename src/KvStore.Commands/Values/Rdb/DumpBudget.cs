using KvStore.Core.Replication.Writes;

namespace KvStore.Commands.Values.Rdb;

/// <summary>
/// Bounds the memory that reading one RESTORE payload takes. LZF, packed lists and a stream's shared fields each
/// multiply its size, so a limit on single strings is not enough.
/// </summary>
internal sealed class DumpBudget
{
    /// <summary>Roughly what an element takes beside its bytes: an array, and its place in a list.</summary>
    private const int ElementBytes = 64;

    /// <summary>More than one byte costs as an element, or in LZF (88). Only both together can exceed it.</summary>
    private const int BytesPerPayloadByte = 96;

    /// <summary>Leaves a short payload room for two packed lists of the greatest length and density.</summary>
    private const int BytesPerValueByte = 64;

    private long _spent;

    /// <summary>Creates the budget of one payload.</summary>
    /// <param name="payloadBytes">The size of the payload.</param>
    /// <param name="maxLength">How long a decompressed string may be, and a member together with its value.</param>
    /// <param name="packedBytes">The longest packed list to leave room for, if that is less.</param>
    public DumpBudget(int payloadBytes, int maxLength, int packedBytes = int.MaxValue)
    {
        MaxLength = maxLength;
        MaxBytes = Math.Max(
            (long)BytesPerPayloadByte * payloadBytes, (long)BytesPerValueByte * Math.Min(maxLength, packedBytes));
    }

    /// <summary>Creates a budget without a total, for a reader that does not keep what it has read.</summary>
    public DumpBudget(int maxLength) => (MaxLength, MaxBytes) = (maxLength, long.MaxValue);

    public int MaxLength { get; }

    public long MaxBytes { get; }

    /// <summary>Also pays for what is spent, and throws if the node lacks that; null outside a node.</summary>
    public MemoryAccount? Account { get; init; }

    /// <summary>The policy of a time series that has none of its own, for which Redis uses its default.</summary>
    public string DuplicatePolicy { get; init; } = "block";

    /// <summary>Whether a string or member was longer than <see cref="MaxLength"/>, and so left out.</summary>
    public bool IsTooLong { get; private set; }

    public bool IsExceeded => _spent > MaxBytes;

    /// <summary>Checks the length of one string or member.</summary>
    public bool Allows(ulong length) => !(IsTooLong |= length > (ulong)MaxLength);

    /// <summary>Charges for bytes before they are allocated. False if the reader must stop.</summary>
    public bool TrySpend(long bytes)
    {
        if ((_spent += bytes) > MaxBytes)
            return false;
        Account?.Charge(_spent);
        return true;
    }

    /// <summary>Charges for elements. False if the reader must stop.</summary>
    public bool TrySpendElements(long count = 1) => TrySpend(count * ElementBytes);
}
