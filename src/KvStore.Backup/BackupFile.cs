using KvStore.Backup.Storage;
using KvStore.Core.Backup;

namespace KvStore.Backup;

/// <summary>
/// Writes a backup under a temporary name, syncs it, reads it back, and only then renames it. So under its own name
/// there is a whole backup or none.
/// </summary>
public static class BackupFile
{
    /// <summary>Follows the name of a backup while it is written.</summary>
    public const string TemporarySuffix = ".tmp";

    /// <summary>Reads the cluster and writes the file, to a bucket or to a folder that it may create.</summary>
    /// <exception cref="BackupException">The file exists, or does not read back.</exception>
    public static async Task WriteAsync(string path, BackupRun run, CancellationToken cancellation)
    {
        if (ObjectStore.IsBucket(path))
        {
            await BucketBackup.WriteAsync(path, run, cancellation);
            return;
        }
        ThrowIfExists(path);
        await run.ReadAsync(Path.GetDirectoryName(Path.GetFullPath(path))!);
        await WriteAsync(path, run.WriteAsync, excludesGroup: run.IncludesUsers, cancellation);
    }

    internal static async Task WriteAsync(
        string path, Func<Stream, CancellationToken, Task> write, bool excludesGroup, CancellationToken cancellation)
    {
        var incomplete = path + TemporarySuffix;
        await using var file = Create(incomplete, excludesGroup);
        try
        {
            await WriteCheckedAsync(file, write, cancellation);
            ThrowIfExists(path);
            File.Move(incomplete, path, overwrite: false);
            incomplete = path;
            // Its lock would keep readers out during the sync.
            await file.DisposeAsync();
            FileSync.SyncFolderOf(path);
        }
        catch
        {
            File.Delete(incomplete);
            throw;
        }
    }

    internal static FileStream Create(string path, bool excludesGroup)
    {
        FileSync.CreateFolder(Path.GetDirectoryName(Path.GetFullPath(path))!);
        // A crash has left it. If another backup is writing it, its lock makes this fail.
        if (excludesGroup && File.Exists(path))
            File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.None, FileOptions.DeleteOnClose).Dispose();
        var options = new FileStreamOptions
        {
            // An existing file would keep its permissions.
            Mode = excludesGroup ? FileMode.CreateNew : FileMode.Create,
            Access = FileAccess.ReadWrite,
            // The file stays open while it is renamed or deleted, so that a second backup cannot truncate it. Windows
            // allows that only with FileShare.Delete; on Unix only FileShare.None keeps other writers out.
            Share = OperatingSystem.IsWindows() ? FileShare.Delete : FileShare.None,
            BufferSize = 0,
        };
        if (excludesGroup && !OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        return PrivateFiles.Open(path, options);
    }

    internal static async Task WriteCheckedAsync(
        FileStream file, Func<Stream, CancellationToken, Task> write, CancellationToken cancellation)
    {
        await write(file, cancellation);
        await Task.Factory.StartNew(
            () => SyncAndCheck(file, cancellation), cancellation, TaskCreationOptions.LongRunning,
            TaskScheduler.Default);
    }

    private static void SyncAndCheck(FileStream file, CancellationToken cancellation)
    {
        FileSync.SyncFile(file.SafeFileHandle, file.Name);
        try
        {
            file.Position = 0;
            var decoder = new BackupDecoder(file.Length, (_, next) => file.ReadExactly(next));
            while (decoder.TryRead(out _, out _))
                cancellation.ThrowIfCancellationRequested();
        }
        catch (FormatException error)
        {
            throw new BackupException($"{file.Name} {error.Message}");
        }
    }

    internal static void ThrowIfExists(string path)
    {
        if (File.Exists(path))
            throw new BackupException($"{path} already exists: choose another folder, or remove it");
    }
}
