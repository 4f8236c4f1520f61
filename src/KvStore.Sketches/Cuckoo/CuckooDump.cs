using System.Buffers;
using System.Buffers.Binary;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views.Modules;
using KvStore.Commands.Views.Types;
using KvStore.Core.Storage;
using KvStore.Sketches.Blocks;

namespace KvStore.Sketches.Cuckoo;

/// <summary>
/// A filter in Redis's dumps and RDB files. Numbers are RDB lengths.
/// <code>
/// value  = module ID, layers, buckets, count, deletions, bucket-size, max-iterations, expansion, { layer }, 0
/// layer  = buckets, 5, string      each of the named numbers follows a 2
/// </code>
/// </summary>
internal static class CuckooDump
{
    private const byte EndTag = 0;
    private const byte NumberTag = 2;
    private const byte StringTag = 5;
    private const byte LongLength = 0x81;
    private const int HeaderNumbers = 7;

    /// <summary>Enough for the tags and lengths of a layer.</summary>
    private const int LayerOverheadBytes = 32;

    public static ulong ModuleId { get; } = ModuleDump.IdOf(CuckooModule.RedisName, 4);

    /// <summary>Writes a payload. Missing blocks are compressed, so that a sparse filter stays small.</summary>
    public static void Write(MemberList members, CuckooHeader header, DumpOutput output)
    {
        var (sizes, total) = (new int[header.Layers], 0L);
        for (var layer = 0; layer < header.Layers; layer++)
        {
            sizes[layer] = (int)Math.Min(WriteLayer(members, header, layer, new(null, true)), header.LayerBytes(layer));
            output.ThrowIfTooLong(total += sizes[layer] + LayerOverheadBytes);
        }
        output.Begin(ModuleDump.ModuleType, total + LayerOverheadBytes);
        WriteLength(output, ModuleId);
        foreach (var number in header.Numbers())
            WriteNumber(output, number);
        for (var layer = 0; layer < header.Layers; layer++)
        {
            WriteNumber(output, (ulong)header.BucketsIn(layer));
            output.Write([StringTag]);
            var compresses = sizes[layer] < header.LayerBytes(layer);
            if (compresses)
            {
                output.Write([BlockReader.Compressed]);
                RdbText.WriteLength(output, sizes[layer]);
            }
            RdbText.WriteLength(output, (int)header.LayerBytes(layer));
            WriteLayer(members, header, layer, new(output, compresses));
        }
        output.Write([EndTag]);
    }

    /// <summary>Reads a value after its ID.</summary>
    public static DumpedMembers Read(ref ByteCursor input, DumpBudget budget)
    {
        Span<ulong> numbers = stackalloc ulong[HeaderNumbers];
        foreach (ref var number in numbers)
            number = ReadNumber(ref input);
        var header = CuckooHeader.Of(numbers);
        List<(byte[] Name, byte[] Value)> members = [([CuckooMembers.Kind], header.ToBytes())];
        for (var layer = 0; layer < header.Layers && !input.HasFailed; layer++)
        {
            if (ReadNumber(ref input) != (ulong)header.BucketsIn(layer) || RdbText.ReadLength(ref input) != StringTag
                || !ReaderOf(header, layer, members, budget).TryRead(ref input))
                input.Fail();
        }
        if (!header.Exists || RdbText.ReadLength(ref input) != EndTag)
            input.Fail();
        return new(members);
    }

    private static BlockReader ReaderOf(
        CuckooHeader header, int layer, List<(byte[] Name, byte[] Value)> members, DumpBudget budget)
    {
        return new(header.LayerBytes(layer), header.BlockBytes, NameOf, members, budget);

        byte[] NameOf(uint block) =>
            CuckooMembers.NameOf(layer, (int)block, stackalloc byte[CuckooMembers.BlockNameBytes]).ToArray();
    }

    private static long WriteLayer(MemberList members, CuckooHeader header, int layer, SparseWriter writer)
    {
        var (size, end) = (0L, 0L);
        foreach (var member in CuckooMembers.InLayer(members, layer))
        {
            if (CuckooMembers.BlockOf(member, header, layer) is not { } block)
                continue;
            var start = (long)block * header.BlockBytes;
            size += writer.Zeros((int)(start - end)) + writer.Bytes(member.Value);
            end = start + member.Value.Length;
        }
        return size + writer.Zeros((int)(header.LayerBytes(layer) - end));
    }

    private static ulong ReadNumber(ref ByteCursor input)
    {
        if (RdbText.ReadLength(ref input) != NumberTag)
            input.Fail();
        return RdbText.ReadLength(ref input);
    }

    private static void WriteNumber(IBufferWriter<byte> output, ulong number)
    {
        output.Write([NumberTag]);
        WriteLength(output, number);
    }

    private static void WriteLength(IBufferWriter<byte> output, ulong length)
    {
        if (length <= int.MaxValue)
        {
            RdbText.WriteLength(output, (int)length);
            return;
        }
        output.Write([LongLength]);
        BinaryPrimitives.WriteUInt64BigEndian(output.GetSpan(sizeof(ulong)), length);
        output.Advance(sizeof(ulong));
    }
}
