using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace KvStore.Search.Indexing.Postings;

/// <summary>
/// The format of a block of postings: a header with these three figures, and then ascending little-endian integers of
/// <paramref name="Width"/> bytes. From the top, each has the document, the field and the count less one. Deltas would
/// be smaller, but an update would have to decode them instead of using a binary search.
/// </summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct BlockFormat(byte Width, byte FieldBits, byte CountBits)
{
    public const int HeaderBytes = 2;

    /// <summary>Keeps a posting within 63 bits, with 31 for the document and 10 for the field.</summary>
    public const int MaxCount = 1 << 22;

    /// <summary>An empty block has no header.</summary>
    public static BlockFormat Of(ReadOnlySpan<byte> block) =>
        block.IsEmpty ? new(1, 0, 0) : new((byte)(block[0] & 15), (byte)(block[0] >> 4), block[1]);

    public static int CountDocuments(ReadOnlySpan<byte> block)
    {
        var format = Of(block);
        var count = format.CountOf(block);
        for (var i = format.FieldBits == 0 ? 0 : count - 1; i > 0; i--)
            count -= format.DocumentAt(block, i) == format.DocumentAt(block, i - 1) ? 1 : 0;
        return count;
    }

    /// <summary>The size of the buffer that <see cref="Apply"/> needs.</summary>
    public static int RoomFor(ReadOnlySpan<byte> block, Posting change)
    {
        var format = Of(block);
        return change.Count == 0 ? block.Length
            : format.Fits(change) ? Math.Max(HeaderBytes, block.Length) + format.Width
            : format.Widen(block, change).OffsetOf(format.CountOf(block) + 1);
    }

    /// <summary>Changes the block at the start of a buffer. Returns the change in its number of documents.</summary>
    public static int Apply(Span<byte> buffer, ref int length, Posting change)
    {
        var format = Of(buffer[..length]);
        var count = format.CountOf(buffer[..length]);
        if (change.Count > 0 && (count == 0 || !format.Fits(change)))
            format = format.Convert(buffer, count, format.Widen(buffer[..length], change));

        var at = format.CountBelow(buffer, count, change.Document);
        var (end, others) = (at, 0);
        for (var i = at; i < count && format.DocumentAt(buffer, i) == change.Document; i++)
        {
            var field = format.Read(buffer, format.OffsetOf(i)).Field;
            at += field < change.Field ? 1 : 0;
            end += field <= change.Field ? 1 : 0;
            others += field != change.Field ? 1 : 0;
        }

        var growth = Math.Sign(change.Count) - (end - at);
        if (growth != 0 && end < count)
            buffer[format.OffsetOf(end)..format.OffsetOf(count)].CopyTo(buffer[format.OffsetOf(end + growth)..]);
        if (change.Count > 0)
            format.Write(buffer, at, change);
        length = count + growth == 0 ? 0 : format.OffsetOf(count + growth);
        return others > 0 ? 0 : growth;
    }

    public int CountOf(ReadOnlySpan<byte> block) => block.IsEmpty ? 0 : (block.Length - HeaderBytes) / Width;

    public int OffsetOf(int index) => HeaderBytes + (index * Width);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Posting Read(ReadOnlySpan<byte> bytes, int offset)
    {
        var code = CodeAt(bytes, offset);
        var field = (int)(code >> CountBits) & ((1 << FieldBits) - 1);
        return new((int)(code >> (FieldBits + CountBits)), field, ((int)code & ((1 << CountBits) - 1)) + 1);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int DocumentAt(ReadOnlySpan<byte> block, int index) =>
        (int)(CodeAt(block, OffsetOf(index)) >> (FieldBits + CountBits));

    /// <summary>How many of the first postings are of earlier documents. The search has no branch to guess.</summary>
    public int CountBelow(ReadOnlySpan<byte> block, int count, int document)
    {
        if (count == 0 || DocumentAt(block, count - 1) < document)
            return count;
        var below = 0;
        for (; count > 1; count -= count >> 1)
            below += (count >> 1) & ((DocumentAt(block, below + (count >> 1) - 1) - document) >> 31);
        return below;
    }

    private static int BitsOf(int number) => 32 - int.LeadingZeroCount(number);

    private static int CodeOfCount(Posting posting) => Math.Min(posting.Count, MaxCount) - 1;

    // One load of the eight bytes that end with the integer, if there are as many.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ulong CodeAt(ReadOnlySpan<byte> bytes, int offset)
    {
        var (end, code) = (offset + Width, 0UL);
        if (end >= sizeof(ulong))
            return BinaryPrimitives.ReadUInt64LittleEndian(bytes.Slice(end - 8, 8)) >> (64 - (8 * Width));
        while (end > offset)
            code = (code << 8) | bytes[--end];
        return code;
    }

    private void Write(Span<byte> block, int index, Posting posting)
    {
        var code = ((((long)posting.Document << FieldBits) + posting.Field) << CountBits) + CodeOfCount(posting);
        foreach (ref var next in block.Slice(OffsetOf(index), Width))
            (next, code) = ((byte)code, code >> 8);
    }

    private bool Fits(Posting posting) => posting.Field >> FieldBits == 0 && CodeOfCount(posting) >> CountBits == 0
        && BitsOf(posting.Document) + FieldBits + CountBits <= 8 * Width;

    private BlockFormat Widen(ReadOnlySpan<byte> block, Posting posting)
    {
        var last = Math.Max(posting.Document, block.IsEmpty ? 0 : DocumentAt(block, CountOf(block) - 1));
        var fieldBits = Math.Max(FieldBits, BitsOf(posting.Field));
        var countBits = Math.Max(CountBits, BitsOf(CodeOfCount(posting)));
        var width = Math.Max(Width, (BitsOf(last) + fieldBits + countBits + 7) / 8);
        return new((byte)width, (byte)fieldBits, (byte)countBits);
    }

    // Backwards, as no posting moves to the left.
    private BlockFormat Convert(Span<byte> buffer, int count, BlockFormat wider)
    {
        for (var i = count - 1; i >= 0; i--)
            wider.Write(buffer, i, Read(buffer, OffsetOf(i)));
        (buffer[0], buffer[1]) = ((byte)(wider.Width | (wider.FieldBits << 4)), wider.CountBits);
        return wider;
    }
}
