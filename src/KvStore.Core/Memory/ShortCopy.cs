using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace KvStore.Core.Memory;

/// <summary>Copies names and values, most of which are so short that a call would cost more than the copy.</summary>
internal static unsafe class ShortCopy
{
    /// <summary>Returns the end of the copy, which must not overlap the bytes.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static byte* Copy(ReadOnlySpan<byte> bytes, byte* to)
    {
        var length = bytes.Length;
        if (length > 2 * sizeof(ulong))
        {
            bytes.CopyTo(new(to, length));
        }
        else if (length >= sizeof(ulong))
        {
            ref var from = ref MemoryMarshal.GetReference(bytes);
            var last = Unsafe.ReadUnaligned<ulong>(ref Unsafe.Add(ref from, length - sizeof(ulong)));
            Unsafe.WriteUnaligned(to, Unsafe.ReadUnaligned<ulong>(ref from));
            Unsafe.WriteUnaligned(to + length - sizeof(ulong), last);
        }
        else
        {
            for (var i = 0; i < bytes.Length; i++)
                to[i] = bytes[i];
        }
        return to + length;
    }
}
