using System.Buffers.Binary;
using KvStore.Commands.Views.Types;
using KvStore.Core.Storage;

namespace KvStore.DataTypes.HyperLogLogs;

/// <summary>Reads and raises single registers of a dense <see cref="Sketch"/>, without copying all of it.</summary>
internal static class DenseSketch
{
    public static bool IsValid(in StoredString value)
    {
        if (value.Length != Sketch.DenseBytes)
            return false;
        Span<byte> start = stackalloc byte[Sketch.DenseStart.Length];
        value.CopyTo(0, start);
        return start.SequenceEqual(Sketch.DenseStart);
    }

    public static bool IsRaised(in StoredString value, (int Index, byte Rank) register)
    {
        var (offset, shift) = Sketch.WindowOf(register.Index);
        Span<byte> window = stackalloc byte[sizeof(ushort)];
        value.CopyTo(offset, window);
        return register.Rank > ((BinaryPrimitives.ReadUInt16LittleEndian(window) >> shift) & Sketch.RegisterMask);
    }

    public static void Raise(in StringEdit edit, (int Index, byte Rank) register)
    {
        var (offset, shift) = Sketch.WindowOf(register.Index);
        Span<byte> window = stackalloc byte[sizeof(ushort)];
        edit.Read(offset, window);
        int bits = BinaryPrimitives.ReadUInt16LittleEndian(window);
        if (register.Rank <= ((bits >> shift) & Sketch.RegisterMask))
            return;
        bits = (bits & ~(Sketch.RegisterMask << shift)) | (register.Rank << shift);
        BinaryPrimitives.WriteUInt16LittleEndian(window, (ushort)bits);
        edit.Write(offset, window);
    }

    /// <summary>
    /// Writes the changes, and always the header and the last byte. So the chunks that outlive a concurrent DEL or SET
    /// are still a valid sketch.
    /// </summary>
    public static void Commit(in StringEdit edit)
    {
        Span<byte> header = stackalloc byte[Sketch.HeaderBytes];
        edit.Read(0, header);
        Sketch.MarkStale(header);
        edit.Write(0, header);
        var last = header[..1];
        edit.Read(Sketch.DenseBytes - 1, last);
        edit.Write(Sketch.DenseBytes - 1, last);
        edit.Commit();
    }
}
