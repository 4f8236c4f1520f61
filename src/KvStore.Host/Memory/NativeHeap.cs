using System.Runtime.InteropServices;

namespace KvStore.Host.Memory;

/// <summary>The heap of the C library.</summary>
internal static class NativeHeap
{
    // Only glibc has it.
    private static readonly bool HasMallocTrim = OperatingSystem.IsLinux()
        && NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "malloc_trim", out _);

    /// <summary>Returns malloc's free pages, such as the JIT's scratch memory and large values.</summary>
    public static void Trim()
    {
        if (HasMallocTrim)
            _ = MallocTrim(0);
    }

    [DllImport("libc", EntryPoint = "malloc_trim")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int MallocTrim(nuint keptBytes);
}
