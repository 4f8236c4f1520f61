using System.Runtime.InteropServices;

namespace KvStore.Core.Memory;

/// <summary>The blocks that an <see cref="Arena"/> takes from the system.</summary>
internal static unsafe partial class SystemMemory
{
    /// <summary>The size and the alignment of a chunk: one huge page.</summary>
    public const int ChunkBytes = 2 << 20;

    /// <summary>
    /// User-space addresses fit in 48 bits on x64 and arm64; the keyspace keeps a tag in the 16 bits above.
    /// </summary>
    private const ulong AddressMask = (1UL << 48) - 1;

    private const int AdviseUnneeded = 4;
    private const int AdviseHugePage = 14;
    private const int AdviseSmallPages = 15;

    /// <summary>Allocates a block that is freed with <see cref="NativeMemory.AlignedFree"/>.</summary>
    public static byte* Allocate(int bytes, int alignment)
    {
        var block = NativeMemory.AlignedAlloc((nuint)bytes, (nuint)alignment);
        return ((ulong)block & ~AddressMask) == 0
            ? (byte*)block
            : throw new PlatformNotSupportedException(
                "The allocator returned an address above 48 bits, which the keyspace cannot tag.");
    }

    /// <summary>Allocates a chunk.</summary>
    /// <param name="isHuge">
    /// True for one of Linux's transparent huge pages, which is resident at once. Records are read in random order, so
    /// with small pages most reads also miss the TLB. Redis avoids huge pages because it forks; a node never does.
    /// </param>
    public static byte* AllocateChunk(bool isHuge)
    {
        var chunk = Allocate(ChunkBytes, ChunkBytes);
        // Where huge pages are turned off this fails, and the memory has small pages.
        if (OperatingSystem.IsLinux())
            _ = Advise(chunk, ChunkBytes, isHuge ? AdviseHugePage : AdviseSmallPages);
        return chunk;
    }

    public static void FreeChunk(byte* chunk)
    {
        // The C library may keep a freed block resident.
        if (OperatingSystem.IsLinux())
            _ = Advise(chunk, ChunkBytes, AdviseUnneeded);
        NativeMemory.AlignedFree(chunk);
    }

    [LibraryImport("libc", EntryPoint = "madvise")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Advise(void* address, nuint length, int advice);
}
