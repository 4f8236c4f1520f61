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
    private const int KeepLength = 1; // FALLOC_FL_KEEP_SIZE
    private const uint GetFlags = 0x80086601; // FS_IOC_GETFLAGS
    private const uint SetFlags = 0x40086602; // FS_IOC_SETFLAGS
    private const long NoCopyOnWrite = 0x00800000; // FS_NOCOW_FL
    private const long Compressed = 0x00000004; // FS_COMPR_FL
    private const long NeverCompressed = 0x00000400; // FS_NOCOMP_FL
    private const uint StartCommit = 0x80089418; // BTRFS_IOC_START_SYNC
    private const uint AwaitCommit = 0x40089416; // BTRFS_IOC_WAIT_SYNC
    private const int OfHandle = 0x1000; // AT_EMPTY_PATH
    private const int BothTimes = 0x800 | 0x40; // STATX_BTIME | STATX_MTIME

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

    /// <summary>When a file was created, and last written; null if the file system does not record both.</summary>
    public static (DateTime Created, DateTime Written)? TimesOf(SafeFileHandle file)
    {
        // On Linux, .NET gives the time of the last change instead.
        if (!OperatingSystem.IsLinux())
            return (File.GetCreationTimeUtc(file), File.GetLastWriteTimeUtc(file));
        try
        {
            return statx(file, "", OfHandle, BothTimes, out var status) == 0 && (status.Mask & BothTimes) == BothTimes
                ? (DateTime.UnixEpoch.AddSeconds(status.BirthSeconds).AddTicks(status.BirthNanoseconds / 100),
                    DateTime.UnixEpoch.AddSeconds(status.WriteSeconds))
                : null;
        }
        catch (Exception error) when (error is EntryPointNotFoundException or ArgumentOutOfRangeException)
        {
            return null;
        }
    }

    /// <summary>Asks Linux for the blocks of a range, without changing the file's length.</summary>
    public static bool TryAllocate(SafeFileHandle file, long offset, long bytes) =>
        fallocate(file, KeepLength, offset, bytes) == 0;

    /// <summary>Asks btrfs not to copy the blocks of a still empty file on write, as <c>chattr +C</c> does.</summary>
    public static void WriteInPlace(SafeFileHandle file)
    {
        var flags = 0L;
        if (ioctl(file, GetFlags, ref flags) != 0)
            return;
        flags = (flags | NoCopyOnWrite) & ~(Compressed | NeverCompressed);
        _ = ioctl(file, SetFlags, ref flags);
    }

    /// <summary>Asks btrfs to commit its transaction. Unlike syncfs, that writes no other program's data.</summary>
    public static void CommitBtrfs(string folder)
    {
        try
        {
            using var handle = FileSync.OpenFolder(folder)!;
            var transaction = 0L;
            if (ioctl(handle, StartCommit, ref transaction) == 0)
                _ = ioctl(handle, AwaitCommit, ref transaction);
        }
        catch (IOException)
        {
            // It commits by itself later.
        }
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
    private static partial int fallocate(SafeFileHandle file, int mode, long offset, long length);

    [LibraryImport("libc")]
    private static partial int ioctl(SafeFileHandle file, nuint request, ref long argument);

    [LibraryImport("libc")]
    private static partial int posix_fadvise(SafeFileHandle file, long offset, long length, int advice);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int statx(SafeFileHandle folder, string path, int flags, int mask, out FileStatus status);

    /// <summary>See statx(2). The layout is the same on all processors.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 256)]
    private struct FileStatus
    {
        [FieldOffset(0)]
        public int Mask;

        [FieldOffset(80)]
        public long BirthSeconds;

        [FieldOffset(88)]
        public int BirthNanoseconds;

        [FieldOffset(112)]
        public long WriteSeconds;
    }
}
