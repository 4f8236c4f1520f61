using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics.X86;

namespace KvStore.Search.Model;

/// <summary>Starts to load memory without waiting for it. A prefetch never faults, so nothing is pinned.</summary>
internal static unsafe class CpuCache
{
    public const int LineBytes = 64;

    /// <summary>The first lines of an object.</summary>
    public static void Load(object? item, int lines = 2) => Load(Unsafe.As<object?, nint>(ref item), lines * LineBytes);

    public static void Load<T>(ref T start, int bytes = 1) => Load((nint)Unsafe.AsPointer(ref start), bytes);

    private static void Load(nint address, int bytes)
    {
        for (var offset = 0; Sse.IsSupported && offset < bytes; offset += LineBytes)
            Sse.Prefetch0((byte*)address + offset);
    }
}
