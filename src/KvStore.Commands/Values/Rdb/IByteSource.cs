namespace KvStore.Commands.Values.Rdb;

/// <summary>
/// Feeds a <see cref="ByteCursor"/> from an input that does not fit in memory. It throws if the input ends early or is
/// malformed. <c>unread</c> is the number of bytes at the end of the last span that the cursor has not consumed.
/// </summary>
internal interface IByteSource
{
    /// <summary>Returns at least <paramref name="length"/> bytes, starting with the unread ones.</summary>
    ReadOnlySpan<byte> Refill(int unread, ulong length);

    /// <summary>Discards <paramref name="length"/> bytes, the unread ones first, and returns the next.</summary>
    ReadOnlySpan<byte> Skip(int unread, ulong length);

    /// <summary>Reports that the bytes just read are not valid.</summary>
    void OnMalformed(int unread);
}
