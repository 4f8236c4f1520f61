using System.Buffers;
using System.Buffers.Binary;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views.Modules;
using KvStore.Core.Storage;

namespace KvStore.Sketches.Blocks;

/// <summary>The blocks of a sketch's cells as the one string that Redis saves. Missing blocks are compressed.</summary>
internal readonly struct DumpedCells(MemberList members, byte kind, long length)
{
    /// <summary>The longest string that a dump can describe.</summary>
    public const long MaxBytes = int.MaxValue;

    /// <summary>The bytes that the string takes in a dump.</summary>
    public long SizeBytes => length == 0 ? 0 : Math.Min(Write(new SparseWriter(null, compresses: true)), length);

    public void WriteTo(ModuleFields fields)
    {
        var sizeBytes = (int)SizeBytes;
        var compresses = sizeBytes < length;
        fields.BeginText();
        if (compresses)
        {
            fields.Output.Write([BlockReader.Compressed]);
            RdbText.WriteLength(fields.Output, sizeBytes);
        }
        RdbText.WriteLength(fields.Output, (int)length);
        Write(new SparseWriter(fields.Output, compresses));
    }

    private long Write(SparseWriter writer)
    {
        var first = members.LowerBound([kind, (byte)Part.Cells]);
        var (sizeBytes, end) = (0L, 0L);
        foreach (var member in members.Forward(first, members.LowerBound([kind, (byte)Part.Cells + 1]) - first))
        {
            var block = member.Name.Length == SketchMembers.NameBytes
                ? BinaryPrimitives.ReadUInt64BigEndian(member.Name[2..])
                : ulong.MaxValue;
            // A partition can leave the blocks of a larger sketch.
            if (block > (ulong)((length - 1) / SketchMembers.BlockBytes))
                continue;
            var start = (long)block * SketchMembers.BlockBytes;
            var bytes = member.Value[..(int)Math.Min(member.Value.Length, length - start)];
            sizeBytes += writer.Zeros((int)(start - end)) + writer.Bytes(bytes);
            end = start + bytes.Length;
        }
        return sizeBytes + writer.Zeros((int)(length - end));
    }
}
