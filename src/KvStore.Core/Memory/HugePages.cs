using System.Runtime.InteropServices;

namespace KvStore.Core.Memory;

/// <summary>
/// Linux's transparent huge pages. Records are read in random order, so with small pages most reads also miss the TLB.
/// Redis avoids huge pages because it forks for snapshots; a node never forks.
/// </summary>
internal static unsafe partial class HugePages
{
    public const int Bytes = 2 << 20;

    private const int AdviseHugePage = 14;

    public static bool AreSupported => OperatingSystem.IsLinux();

    /// <summary>Allocates one page, to be freed with <see cref="NativeMemory.AlignedFree"/>.</summary>
    public static void* Allocate()
    {
        var page = NativeMemory.AlignedAlloc(Bytes, Bytes);
        // Where huge pages are turned off this fails, and the memory has small pages.
        _ = Advise(page, Bytes, AdviseHugePage);
        return page;
    }

    [LibraryImport("libc", EntryPoint = "madvise")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Advise(void* address, nuint length, int advice);
}
