using System.Globalization;
using System.Runtime.InteropServices;

namespace KvStore.Host.Memory;

/// <summary>Releases resident pages outside the managed heap, on Linux.</summary>
internal static class NativePages
{
    private const int DontNeed = 4; // MADV_DONTNEED

    // Only glibc has it.
    private static readonly bool HasMallocTrim = OperatingSystem.IsLinux()
        && NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "malloc_trim", out _);

    /// <summary>Returns malloc's free pages, such as the JIT's scratch memory.</summary>
    public static void TrimHeap()
    {
        if (HasMallocTrim)
            _ = MallocTrim(0);
    }

    /// <summary>
    /// Unmaps the pages of libraries, many of which only the start has used. They stay in the page cache until the
    /// system needs the memory, and are mapped again when they are used.
    /// </summary>
    public static void UnmapLibraries()
    {
        if (!OperatingSystem.IsLinux())
            return;
        try
        {
            foreach (var (start, length) in UnchangedFileMappings(File.ReadLines("/proc/self/smaps")).ToList())
                _ = Advise(start, length, DontNeed);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // A sandbox may hide /proc.
        }
    }

    /// <summary>
    /// Finds the mappings whose pages the kernel can restore from their file: shared read-only ones, and code that has
    /// not been patched. Private data is left out even if it is read-only: a loader may be about to relocate it.
    /// <code>
    /// mapping := start-end permissions offset device inode [path] NEWLINE (name: value NEWLINE)*
    /// </code>
    /// </summary>
    internal static IEnumerable<(nuint Start, nuint Length)> UnchangedFileMappings(IEnumerable<string> smaps)
    {
        var (range, isCandidate) = ("", false);
        foreach (var line in smaps)
        {
            if (!char.IsAsciiLetterUpper(line[0]))
            {
                // The JIT's code is in a deleted memory file. Unmapping that would free nothing.
                var words = line.Split(' ', 6, StringSplitOptions.RemoveEmptyEntries);
                range = words[0];
                isCandidate = words is [_, "r--s" or "r-xp", _, _, _, ['/', ..] path]
                    && !path.EndsWith("(deleted)", StringComparison.Ordinal);
            }
            else if (line.StartsWith("Anonymous:", StringComparison.Ordinal)
                || line.StartsWith("Swap:", StringComparison.Ordinal))
            {
                // A patched page is anonymous, or swapped out. The second of these lines is the last that matters.
                isCandidate &= line.EndsWith(" 0 kB", StringComparison.Ordinal);
                if (isCandidate && line[0] == 'S' && range.Split('-') is [var start, var end])
                    yield return (Address(start), Address(end) - Address(start));
            }
        }
    }

    private static nuint Address(string hex) => nuint.Parse(hex, NumberStyles.HexNumber, CultureInfo.InvariantCulture);

    [DllImport("libc", EntryPoint = "madvise")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Advise(nuint address, nuint length, int advice);

    [DllImport("libc", EntryPoint = "malloc_trim")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int MallocTrim(nuint keptBytes);
}
