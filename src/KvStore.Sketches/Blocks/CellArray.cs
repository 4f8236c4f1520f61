using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace KvStore.Sketches.Blocks;

/// <summary>An array in blocks. A missing block is all zeros, and an unchanged one is not written.</summary>
/// <typeparam name="T">Little-endian numbers without padding, whose size divides a block.</typeparam>
internal sealed class CellArray<T>(SketchMembers members, Part part)
    where T : unmanaged
{
    public int PerBlock { get; } = SketchMembers.BlockBytes / Unsafe.SizeOf<T>();

    public T this[long index]
    {
        get
        {
            var cell = default(T);
            Read(index, new Span<T>(ref cell));
            return cell;
        }

        set => Write(index, new ReadOnlySpan<T>(in value));
    }

    public void Read(long first, Span<T> cells)
    {
        var (at, bytes) = (first * Unsafe.SizeOf<T>(), 0);
        for (var rest = MemoryMarshal.AsBytes(cells); !rest.IsEmpty; rest = rest[bytes..], at += bytes)
        {
            bytes = BytesInBlock(at, rest.Length);
            rest[..bytes].Clear();
            Stored(at, bytes).CopyTo(rest);
        }
    }

    public void Write(long first, ReadOnlySpan<T> cells)
    {
        var (at, bytes) = (first * Unsafe.SizeOf<T>(), 0);
        for (var rest = MemoryMarshal.AsBytes(cells); !rest.IsEmpty; rest = rest[bytes..], at += bytes)
        {
            bytes = BytesInBlock(at, rest.Length);
            var (block, offset) = Math.DivRem(at, SketchMembers.BlockBytes);
            if (!Stored(at, bytes).TrimEnd((byte)0).SequenceEqual(rest[..bytes].TrimEnd((byte)0)))
                rest[..bytes].CopyTo(members.Edit(part, block)[(int)offset..]);
        }
    }

    private static int BytesInBlock(long at, int wanted) =>
        Math.Min(wanted, SketchMembers.BlockBytes - (int)(at % SketchMembers.BlockBytes));

    private ReadOnlySpan<byte> Stored(long at, int bytes)
    {
        var (id, offset) = Math.DivRem(at, SketchMembers.BlockBytes);
        members.TryRead(part, id, out var block);
        return offset < block.Length ? block[(int)offset..Math.Min(block.Length, (int)offset + bytes)] : default;
    }
}
