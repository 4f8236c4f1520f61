using KvStore.Commands.Values.Rdb;

namespace KvStore.Bloom.Imported;

/// <summary>
/// Cuts the string of a layer in a dump into members. The string is not stored, so it may be longer than a value. An
/// empty layer of gigabytes is small in LZF, so it is expanded in pieces.
/// </summary>
internal sealed class LayerReader(
    int index, RedisLayer layer, List<(byte[] Name, byte[] Value)> members, DumpBudget budget)
{
    /// <summary>The first byte of a string in LZF.</summary>
    public const byte Compressed = 0xC3;

    /// <summary>Whole blocks, and no less than a copy of LZF can reach back.</summary>
    private const int PieceBytes = 16 << 10;

    private uint _nextBlock;

    /// <summary>False if the string is malformed, has another size than the layer, or exceeds the budget.</summary>
    public bool TryRead(ref ByteCursor input)
    {
        var ahead = input;
        if (ahead.Byte() != Compressed)
            return RdbText.Read(ref input, new(int.MaxValue)) is var bits && bits.Length == layer.Bytes && TryAdd(bits);
        input = ahead;
        var (compressedLength, length) = (RdbText.ReadLength(ref input), RdbText.ReadLength(ref input));
        return length == (ulong)layer.Bytes && TryExpand(new(input.Take(compressedLength)));
    }

    private bool TryExpand(ByteCursor compressed)
    {
        var (window, at, dropped) = (new byte[Math.Min(layer.Bytes, 3 * PieceBytes)], 0, 0L);
        while (compressed.Remaining > 0)
        {
            if (!Lzf.TryExpandNext(ref compressed, window, ref at) || dropped + at > layer.Bytes)
                return false;
            if (at < 2 * PieceBytes)
                continue;
            if (!TryAdd(window.AsSpan(0, PieceBytes)))
                return false;
            window.AsSpan(PieceBytes..at).CopyTo(window);
            (at, dropped) = (at - PieceBytes, dropped + PieceBytes);
        }
        return !compressed.HasFailed && dropped + at == layer.Bytes && TryAdd(window.AsSpan(0, at));
    }

    private bool TryAdd(ReadOnlySpan<byte> bits)
    {
        Span<byte> name = stackalloc byte[sizeof(long)];
        for (var at = 0; at < bits.Length; at += RedisLayer.BlockBytes, _nextBlock++)
        {
            var block = bits.Slice(at, layer.BytesOf(_nextBlock));
            if (!block.ContainsAnyExcept((byte)0))
                continue;
            if (!budget.TrySpend(block.Length) || !budget.TrySpendElements(2))
                return false;
            members.Add(([.. BloomMembers.NameOf(RedisBloomModule.IdOf(index, _nextBlock), name)], [.. block]));
        }
        return true;
    }
}
