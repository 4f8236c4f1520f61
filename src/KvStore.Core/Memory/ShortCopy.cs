using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace KvStore.Core.Memory;

/// <summary>Copies names and values, most of which are so short that two moves are enough.</summary>
internal static unsafe class ShortCopy
{
    private const int VectorBytes = 16;

    /// <summary>Returns the end of the copy.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static byte* Copy(ReadOnlySpan<byte> bytes, byte* to)
    {
        Copy(ref MemoryMarshal.GetReference(bytes), ref *to, (uint)bytes.Length);
        return to + bytes.Length;
    }

    /// <summary>Returns the copy.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Span<byte> Copy(scoped ReadOnlySpan<byte> bytes, Span<byte> to)
    {
        to = to[..bytes.Length];
        Copy(ref MemoryMarshal.GetReference(bytes), ref MemoryMarshal.GetReference(to), (uint)bytes.Length);
        return to;
    }

    // Inlining this would use up the JIT's budget for the callers.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void Copy(ref byte from, ref byte to, nuint length)
    {
        if (length > 4 * VectorBytes)
            MemoryMarshal.CreateSpan(ref from, (int)length).CopyTo(MemoryMarshal.CreateSpan(ref to, (int)length));
        else if (length > 2 * VectorBytes)
            CopyEnds<Vector256<byte>>(ref from, ref to, length);
        else if (length >= VectorBytes)
            CopyEnds<Vector128<byte>>(ref from, ref to, length);
        else if (length >= sizeof(ulong))
            CopyEnds<ulong>(ref from, ref to, length);
        else if (length >= sizeof(uint))
            CopyEnds<uint>(ref from, ref to, length);
        else if (length >= sizeof(ushort))
            CopyEnds<ushort>(ref from, ref to, length);
        else if (length > 0)
            to = from;
    }

    // Reads both words before it writes, so the copy may overlap the bytes.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void CopyEnds<TWord>(ref byte from, ref byte to, nuint length)
        where TWord : unmanaged
    {
        var last = Unsafe.ReadUnaligned<TWord>(ref Unsafe.Add(ref from, length - (nuint)sizeof(TWord)));
        Unsafe.WriteUnaligned(ref to, Unsafe.ReadUnaligned<TWord>(ref from));
        Unsafe.WriteUnaligned(ref Unsafe.Add(ref to, length - (nuint)sizeof(TWord)), last);
    }
}
