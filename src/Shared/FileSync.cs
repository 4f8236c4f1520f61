using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace KvStore;

/// <summary>
/// Makes files and their names durable, and reports every failure. On Unix it calls the C library directly, because
/// .NET cannot sync a folder and <c>RandomAccess.FlushToDisk</c> ignores a failed fsync (seen in .NET 10.0.12).
/// </summary>
internal static partial class FileSync
{
    /// <summary>EINTR.</summary>
    public const int Interrupted = 4;

    private const int InvalidArgument = 22;
    private const int MacNotSupported = 45;
    private const int MacInappropriateCall = 25;
    private const int MacFullSync = 51;

    private static readonly int ReadOnlyCloseOnExec =
        OperatingSystem.IsMacOS() ? 0x1000000 : OperatingSystem.IsFreeBSD() ? 0x100000 : 0x80000;

    /// <summary>Syncs a file's contents and metadata.</summary>
    /// <exception cref="IOException">The data may not be on disk. A retry that succeeds proves nothing.</exception>
    public static void SyncFile(SafeFileHandle file, string path)
    {
        if (OperatingSystem.IsWindows())
        {
#pragma warning disable RS0030 // On Windows this is FlushFileBuffers, and its failure is reported.
            RandomAccess.FlushToDisk(file);
#pragma warning restore RS0030
        }
        else if (Sync(file) is not 0 and var error)
        {
            throw Error("fsync", path, error);
        }
    }

    /// <summary>Syncs a file's contents, and only the metadata that is needed to read them.</summary>
    /// <exception cref="IOException">As for <see cref="SyncFile"/>.</exception>
    public static void SyncData(SafeFileHandle file, string path)
    {
        if (!OperatingSystem.IsLinux())
            SyncFile(file, path);
        else if (Call(fdatasync, file) is not 0 and var error)
            throw Error("fdatasync", path, error);
    }

    /// <summary>Opens a folder so that it can be synced; null on Windows, which has no such call.</summary>
    public static SafeFileHandle? OpenFolder(string path)
    {
        if (OperatingSystem.IsWindows())
            return null;
        var descriptor = open(path, ReadOnlyCloseOnExec);
        return descriptor >= 0
            ? new SafeFileHandle(descriptor, ownsHandle: true)
            : throw Error("open", path, Marshal.GetLastPInvokeError());
    }

    /// <summary>Syncs the names in a folder: needed after a file is created, renamed or deleted.</summary>
    public static void SyncFolder(SafeFileHandle? folder, string path)
    {
        // Some network file systems have no sync for folders, and answer EINVAL.
        if (folder is not null && Sync(folder) is not (0 or InvalidArgument) and var error)
            throw Error("fsync", path, error);
    }

    /// <summary>Syncs the folder that contains <paramref name="path"/>.</summary>
    public static void SyncFolderOf(string path)
    {
        var folder = Path.GetDirectoryName(Path.GetFullPath(path))!;
        using var handle = OpenFolder(folder);
        SyncFolder(handle, folder);
    }

    /// <summary>Creates a private folder and its missing parents, and syncs each new name.</summary>
    public static void CreateFolder(string folder)
    {
        foreach (var created in PrivateFiles.CreateFolder(folder))
            SyncFolderOf(created);
    }

    /// <summary>Makes a system call, again if a signal interrupts it. Returns 0, or the error number.</summary>
    public static int Call(Func<SafeFileHandle, int> call, SafeFileHandle file)
    {
        while (call(file) == -1)
        {
            if (Marshal.GetLastPInvokeError() is not Interrupted and var error)
                return error;
        }
        return 0;
    }

    /// <summary>The exception for a system call that failed with an error number.</summary>
    public static IOException Error(string call, string path, int error) =>
        new($"{call} of {path} failed: {Marshal.GetPInvokeErrorMessage(error)}", error);

    private static int Sync(SafeFileHandle file)
    {
        if (!OperatingSystem.IsMacOS())
            return Call(fsync, file);
        // On macOS fsync leaves the data in the drive's cache. Fall back to it only where F_FULLFSYNC does not exist:
        // after a real failure it could succeed without the data.
        var error = Call(static handle => fcntl(handle, MacFullSync), file);
        return error is MacNotSupported or MacInappropriateCall or InvalidArgument ? Call(fsync, file) : error;
    }

    // open and fcntl are variadic. Only their fixed arguments are passed, which works with every calling convention.
    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int open(string path, int flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fcntl(SafeFileHandle file, int command);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fsync(SafeFileHandle file);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fdatasync(SafeFileHandle file);
}
