using System.Buffers;
using System.Buffers.Binary;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views.Modules;
using KvStore.Core.Storage;

namespace KvStore.Bloom;

/// <summary>
/// A filter in RedisBloom's dumps and RDB files. Each field follows its tag. The digits name the version of the
/// encoding that brought a field.
/// <code>
/// value = count, layers, options (2), expansion (4), { layer }, end
/// layer = capacity, rate, hashes, bits per item, bits (1), log2 of the bits (1), bytes, count
/// </code>
/// </summary>
internal static class RedisDump
{
    public const int Version = 4;

    /// <summary>Redis's format has every byte of a layer. This many zeros take 6 MiB in LZF.</summary>
    private const long MaxUnstoredBytes = 512 << 20;

    private const byte EndTag = 0;
    private const byte NumberTag = 2;
    private const byte DoubleTag = 4;
    private const byte StringTag = 5;
    private const byte LongLength = 0x81;

    /// <summary>Reads the rest of a value after its ID. The header is the first member.</summary>
    public static List<(byte[] Name, byte[] Value)> Read(int version, ref ByteCursor input, DumpBudget budget)
    {
        var (count, layers) = (Number(ref input), Number(ref input));
        var options = version >= 2 ? Number(ref input) : 0;
        var header = RedisHeader.Start((uint)options, version >= 4 ? (uint)Number(ref input) : 2);
        List<(byte[] Name, byte[] Value)> members = [default];
        if (layers is < 1 or > RedisHeader.MaxLayers)
            input.Fail();
        for (var i = 0; i < layers && !input.HasFailed; i++)
            header = new RedisHeader(header).With(ReadLayer(version, i, members, ref input, budget));
        Expect(EndTag, ref input);
        if (!new RedisHeader(header).IsValid() || new RedisHeader(header).Count != count)
            input.Fail();
        members[0] = ([RedisBloomModule.MemberKind], header);
        return members;
    }

    /// <summary>Writes a payload. False, without writing, if the filter is huge and nearly empty.</summary>
    public static bool TryWrite(RedisHeader header, MemberList members, string typeName, DumpOutput output)
    {
        var (stored, unstored) = (new long[header.Layers], 0L);
        for (var i = 0; i < header.Layers; i++)
        {
            for (var blocks = new LayerBlocks(members, header, i); blocks.MoveNext();)
                stored[i] += blocks.Bytes.Length;
            unstored += header[i].Bytes - stored[i];
        }
        if (unstored > MaxUnstoredBytes)
            return false;
        output.ThrowIfTooLong(stored.Sum());
        output.Begin(ModuleDump.ModuleType, stored.Sum());
        WriteLength(output, (long)ModuleDump.IdOf(typeName, Version));
        WriteNumbers(output, header.Count, header.Layers, header.Options, header.Expansion);
        for (var i = 0; i < header.Layers; i++)
        {
            var layer = header[i];
            WriteNumbers(output, layer.Capacity);
            WriteDouble(output, layer.Rate);
            WriteNumbers(output, layer.Hashes);
            WriteDouble(output, layer.BitsPerItem);
            WriteNumbers(output, layer.Bits, layer.Log2Bits);
            output.Write([StringTag]);
            // Literals take a 32nd more in LZF.
            WriteBits(output, new(members, header, i), layer.Bytes, compresses: stored[i] < layer.Bytes * 15 / 16);
            WriteNumbers(output, layer.Count);
        }
        output.Write([EndTag]);
        return true;
    }

    private static RedisLayer ReadLayer(
        int version, int index, List<(byte[] Name, byte[] Value)> members, ref ByteCursor input, DumpBudget budget)
    {
        var (capacity, rate) = (Number(ref input), Real(ref input));
        var (hashes, bitsPerItem) = (Number(ref input), Real(ref input));
        var (bits, log2Bits) =
            version == 0 ? ((long)(capacity * bitsPerItem), 0) : (Number(ref input), Number(ref input));
        var layer = new RedisLayer(bits, Count: 0, rate, bitsPerItem, hashes, capacity, log2Bits);
        Expect(StringTag, ref input);
        var reader = new BlockReader(layer.Bytes, RedisLayer.BlockBytes, NameOf, members, budget);
        if (!layer.IsValid || !reader.TryRead(ref input))
            input.Fail();
        return layer with { Count = Number(ref input) };

        byte[] NameOf(uint block) =>
            BloomMembers.NameOf(RedisBloomModule.IdOf(index, block), stackalloc byte[sizeof(long)]).ToArray();
    }

    private static void Expect(byte tag, ref ByteCursor input)
    {
        if (RdbText.ReadLength(ref input) != tag)
            input.Fail();
    }

    private static long Number(ref ByteCursor input)
    {
        Expect(NumberTag, ref input);
        return (long)RdbText.ReadLength(ref input);
    }

    private static double Real(ref ByteCursor input)
    {
        Expect(DoubleTag, ref input);
        return BitConverter.Int64BitsToDouble(input.LittleEndian(sizeof(double)));
    }

    private static void WriteBits(DumpOutput output, LayerBlocks blocks, long length, bool compresses)
    {
        if (compresses)
        {
            var measured = DumpOutput.Discarding();
            WriteText(measured, blocks, length, compresses);
            output.Write([BlockReader.Compressed]);
            WriteLength(output, measured.Length);
        }
        WriteLength(output, length);
        WriteText(output, blocks, length, compresses);
    }

    private static void WriteText(DumpOutput output, LayerBlocks blocks, long length, bool compresses)
    {
        var at = 0L;
        while (blocks.MoveNext())
        {
            WriteZeros(output, blocks.Offset - at, compresses);
            if (compresses)
                WriteLiterals(output, blocks.Bytes);
            else
                output.Write(blocks.Bytes);
            at = blocks.Offset + blocks.Bytes.Length;
        }
        WriteZeros(output, length - at, compresses);
    }

    // See Lzf. One zero is a literal, and copies repeat it.
    private static void WriteZeros(DumpOutput output, long count, bool compresses)
    {
        const int minCopy = 9;
        if (!compresses)
        {
            output.GetSpan((int)count)[..(int)count].Clear();
            output.Advance((int)count);
            return;
        }
        for (var left = count; left > 0;)
        {
            var step = left == count || left < minCopy ? 1 : Math.Min(left, minCopy + byte.MaxValue);
            output.Write<byte>(step == 1 ? [0, 0] : [0xE0, (byte)(step - minCopy), 0]);
            left -= step;
        }
    }

    private static void WriteLiterals(DumpOutput output, ReadOnlySpan<byte> bytes)
    {
        const int maxLiteral = 32;
        for (var at = 0; at < bytes.Length; at += maxLiteral)
        {
            var literal = bytes.Slice(at, Math.Min(maxLiteral, bytes.Length - at));
            output.Write([(byte)(literal.Length - 1)]);
            output.Write(literal);
        }
    }

    private static void WriteNumbers(DumpOutput output, params ReadOnlySpan<long> numbers)
    {
        foreach (var number in numbers)
        {
            output.Write([NumberTag]);
            WriteLength(output, number);
        }
    }

    private static void WriteDouble(DumpOutput output, double number)
    {
        output.Write([DoubleTag]);
        BinaryPrimitives.WriteDoubleLittleEndian(output.GetSpan(sizeof(double)), number);
        output.Advance(sizeof(double));
    }

    private static void WriteLength(DumpOutput output, long length)
    {
        if (length is >= 0 and <= int.MaxValue)
        {
            RdbText.WriteLength(output, (int)length);
            return;
        }
        output.Write([LongLength]);
        BinaryPrimitives.WriteInt64BigEndian(output.GetSpan(sizeof(long)), length);
        output.Advance(sizeof(long));
    }
}
