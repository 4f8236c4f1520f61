using Microsoft.Win32.SafeHandles;

namespace KvStore;

/// <summary>
/// Creates files and folders that only their owner can use, without changing the process's umask. Existing ones keep
/// their modes. A folder with the setgid bit, such as a Kubernetes volume with <c>fsGroup</c>, is meant to be shared,
/// so there the group has the access that the umask allows. On Windows, new files inherit their folder's permissions.
/// </summary>
internal static class PrivateFiles
{
    private const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
    private const UnixFileMode Group = UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.GroupExecute;
    private const UnixFileMode Execute = UnixFileMode.UserExecute | UnixFileMode.GroupExecute;

    /// <summary>Creates a folder and its missing parents, and returns the new ones.</summary>
    public static IReadOnlyCollection<string> CreateFolder(string folder)
    {
        var missing = new Stack<string>();
        var path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(folder));
        for (; !Directory.Exists(path) && Path.GetDirectoryName(path) is { } parent; path = parent)
            missing.Push(path);
        // One by one, because .NET gives the mode only to the last.
        foreach (var next in missing)
        {
            if (OperatingSystem.IsWindows())
                Directory.CreateDirectory(next);
            else
                Directory.CreateDirectory(next, ModeOfNew(next));
        }
        return missing;
    }

    /// <summary>Opens a stream. The options may give a new file another mode.</summary>
    public static FileStream Open(string path, FileStreamOptions options)
    {
        if (!OperatingSystem.IsWindows() && options.Mode is not (FileMode.Open or FileMode.Truncate))
            options.UnixCreateMode ??= ModeOfNew(path) & ~Execute;
        return new FileStream(path, options);
    }

    /// <summary>Opens a handle for reading and writing.</summary>
    public static SafeFileHandle OpenHandle(string path, FileMode mode, FileShare share, long preallocatedBytes = 0)
    {
        // File.OpenHandle takes no Unix mode. A stream without a buffer owns nothing but its handle.
        var stream = Open(path, new()
        {
            Mode = mode,
            Access = FileAccess.ReadWrite,
            Share = share,
            BufferSize = 0,
            PreallocationSize = preallocatedBytes,
        });
#pragma warning disable CA1816 // The handle outlives the stream.
        GC.SuppressFinalize(stream);
#pragma warning restore CA1816
        return stream.SafeFileHandle;
    }

    private static UnixFileMode ModeOfNew(string path) =>
        Directory.GetParent(path) is { Exists: true } folder && folder.UnixFileMode.HasFlag(UnixFileMode.SetGroup)
            ? Owner | Group
            : Owner;
}
