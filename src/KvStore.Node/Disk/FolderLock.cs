using Microsoft.Win32.SafeHandles;

namespace KvStore.Node.Disk;

/// <summary>The lock file that keeps other processes out of a data folder.</summary>
internal static class FolderLock
{
    public const string Name = "LOCK";

    /// <summary>Creates the folder if it is not there, and locks it until the handle is closed.</summary>
    /// <exception cref="DataFolderException">It can't be created or written, or another process has it.</exception>
    public static SafeFileHandle Take(string folder)
    {
        Try(folder, "created", () => FileSync.CreateFolder(folder));
        var path = Path.Combine(folder, Name);
        SafeFileHandle? file = null;
        Try(folder, "written", () => file = PrivateFiles.OpenHandle(path, FileMode.OpenOrCreate, FileShare.None));
        try
        {
            Try(folder, "locked", () => SystemCalls.Lock(file!, path));
        }
        catch
        {
            file!.Dispose();
            throw;
        }
        return file!;
    }

    private static void Try(string folder, string what, Action action)
    {
        try
        {
            action();
        }
        catch (IOException error) when (IsSharingViolation(error))
        {
            throw new DataFolderException($"The data folder {folder} is in use by another process.", error);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new DataFolderException($"The data folder {folder} can't be {what}: {error.Message}", error);
        }
    }

    // EWOULDBLOCK of flock on Linux and macOS; ERROR_SHARING_VIOLATION.
    private static bool IsSharingViolation(IOException error) =>
        error.HResult is 11 or 35 or unchecked((int)0x80070020);
}
