namespace KvStore.Commands.Values.Rdb;

/// <summary>
/// Cuts a string in a dump into members, and leaves out those that are all zero. The string is not stored, so it may be
/// longer than a value. Gigabytes of zeros are small in LZF, so it is expanded in pieces.
/// </summary>
/// <param name="length">The size that the string must have.</param>
/// <param name="blockBytes">The size of a member, at most 8 KiB. The last one may be shorter.</param>
/// <param name="nameOf">Names a member by its number.</param>
/// <param name="members">Receives the members.</param>
/// <param name="budget">Pays for the members.</param>
internal sealed class BlockReader(
    long length, int blockBytes, Func<uint, byte[]> nameOf, List<(byte[] Name, byte[] Value)> members,
    DumpBudget budget)
{
    /// <summary>The first byte of a string in LZF.</summary>
    public const byte Compressed = 0xC3;

    private const int MaxPieceBytes = 16 << 10;

    private uint _nextBlock;

    /// <summary>False if the string is malformed, has another size, or exceeds the budget.</summary>
    public bool TryRead(ref ByteCursor input)
    {
        var ahead = input;
        if (ahead.Byte() != Compressed)
            return RdbText.Read(ref input, new(int.MaxValue)) is var text && text.Length == length && TryAdd(text);
        input = ahead;
        var (compressedLength, textLength) = (RdbText.ReadLength(ref input), RdbText.ReadLength(ref input));
        return textLength == (ulong)length && TryExpand(new(input.Take(compressedLength)));
    }

    private bool TryExpand(ByteCursor compressed)
    {
        // Whole blocks, and no less than a copy of LZF can reach back.
        var pieceBytes = MaxPieceBytes - (MaxPieceBytes % blockBytes);
        var (window, at, dropped) = (new byte[Math.Min(length, 3 * pieceBytes)], 0, 0L);
        while (compressed.Remaining > 0)
        {
            if (!Lzf.TryExpandNext(ref compressed, window, ref at) || dropped + at > length)
                return false;
            if (at < 2 * pieceBytes)
                continue;
            if (!TryAdd(window.AsSpan(0, pieceBytes)))
                return false;
            window.AsSpan(pieceBytes..at).CopyTo(window);
            (at, dropped) = (at - pieceBytes, dropped + pieceBytes);
        }
        return !compressed.HasFailed && dropped + at == length && TryAdd(window.AsSpan(0, at));
    }

    private bool TryAdd(ReadOnlySpan<byte> text)
    {
        for (; !text.IsEmpty; _nextBlock++)
        {
            var block = text[..Math.Min(blockBytes, text.Length)];
            text = text[block.Length..];
            if (!block.ContainsAnyExcept((byte)0))
                continue;
            if (!budget.TrySpend(block.Length) || !budget.TrySpendElements(2))
                return false;
            members.Add((nameOf(_nextBlock), [.. block]));
        }
        return true;
    }
}
