using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace KvStore.Node.Disk;

/// <summary>
/// The system calls that a data folder needs besides <see cref="FileSync"/>: lock, reserved blocks, boot id.
/// </summary>
internal static partial class SystemCalls
{
    private const int LockExclusiveNow = 2 | 4; // LOCK_EX | LOCK_NB
    private const int NotSupported = 95;
    private const int RandomReads = 1; // POSIX_FADV_RANDOM
    private const int Needed = 3; // POSIX_FADV_WILLNEED
    private const int NotNeeded = 4; // POSIX_FADV_DONTNEED

    /// <summary>See random(4).</summary>
    private const string BootPath = "/proc/sys/kernel/random/boot_id";

    /// <summary>
    /// The kernel's id of its own run, a part that is enough to tell two apart; 0 where it gives none.
    /// </summary>
    public static ulong Boot()
    {
        try
        {
            return Guid.TryParse(File.ReadAllText(BootPath), out var id)
                ? BinaryPrimitives.ReadUInt64LittleEndian(id.ToByteArray())
                : 0;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return 0;
        }
    }

    /// <summary>
    /// Locks a file until it is closed. On Unix <see cref="FileShare.None"/> is not enough: an environment variable
    /// turns .NET's locking off, and .NET ignores a file system that cannot lock.
    /// </summary>
    /// <exception cref="IOException">It is not locked; the <c>HResult</c> is the error number.</exception>
    public static void Lock(SafeFileHandle file, string path)
    {
        if (!OperatingSystem.IsWindows()
            && FileSync.Call(static handle => flock(handle, LockExclusiveNow), file) is not 0 and var error)
            throw FileSync.Error("flock", path, error);
    }

    /// <summary>
    /// Gives a file this length, and the blocks for it: a later write within it does not find the disk full. On systems
    /// other than Linux the blocks must have been allocated when the file was created.
    /// </summary>
    public static void Reserve(SafeFileHandle file, string path, long bytes)
    {
        if (OperatingSystem.IsLinux())
        {
            int error;
            do
                error = posix_fallocate(file, 0, bytes);
            while (error == FileSync.Interrupted);
            if (error == 0)
                return;
            if (error != NotSupported)
                throw FileSync.Error("posix_fallocate", path, error);
        }
        RandomAccess.SetLength(file, bytes);
    }

    /// <summary>Asks Linux to drop the clean pages of a file before an offset. A refusal is harmless.</summary>
    public static void DropCached(SafeFileHandle file, long end)
    {
        if (OperatingSystem.IsLinux())
            _ = posix_fadvise(file, 0, end, NotNeeded);
    }

    /// <summary>Asks Linux to read only the requested bytes through this handle.</summary>
    public static void DisableReadAhead(SafeFileHandle file)
    {
        if (OperatingSystem.IsLinux())
            _ = posix_fadvise(file, 0, 0, RandomReads);
    }

    /// <summary>Asks Linux to begin reading a range into its cache.</summary>
    public static void ReadAhead(SafeFileHandle file, long offset, long bytes)
    {
        if (OperatingSystem.IsLinux())
            _ = posix_fadvise(file, offset, bytes, Needed);
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int flock(SafeFileHandle file, int operation);

    [LibraryImport("libc")]
    private static partial int posix_fallocate(SafeFileHandle file, long offset, long length);

    [LibraryImport("libc")]
    private static partial int posix_fadvise(SafeFileHandle file, long offset, long length, int advice);
}
