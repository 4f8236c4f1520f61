namespace KvStore.Node.Disk;

/// <summary>
/// Gives a new data folder a whole database or none. The database is built in a subfolder, and renaming that commits
/// it. Its files then move up, the identity last. The data folder itself may be a mount point, so it is never renamed.
/// </summary>
public static class StagedFolder
{
    private const string Unfinished = "import.unfinished";
    private const string Committed = "import.committed";

    /// <summary>The folder in which to build the database.</summary>
    public static string PathIn(FileDisk disk)
    {
        ArgumentNullException.ThrowIfNull(disk);
        return disk.PathOf(Unfinished);
    }

    /// <summary>Marks the database as complete. Its node must have synced it and stopped.</summary>
    public static void Commit(FileDisk disk) => Directory.Move(PathIn(disk), disk.PathOf(Committed));

    /// <summary>Installs a committed database, and deletes an unfinished one. It may be repeated.</summary>
    /// <exception cref="DataFolderException">The folder cannot be written.</exception>
    public static void Settle(FileDisk disk)
    {
        try
        {
            if (Directory.Exists(PathIn(disk)))
                Directory.Delete(PathIn(disk), recursive: true);
            if (new DirectoryInfo(disk.PathOf(Committed)) is { Exists: true } committed)
                Install(committed, disk);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new DataFolderException($"The data folder {disk.Folder} can't be written: {error.Message}", error);
        }
    }

    private static void Install(DirectoryInfo committed, FileDisk disk)
    {
        FileSync.SyncFolderOf(committed.FullName);
        foreach (var file in committed.GetFiles().OrderBy(static file => file.Name == FolderIdentity.Name))
        {
            // The copy would give an identity to half a database. The start writes it again.
            if (file.Name is FolderLock.Name or FolderIdentity.CopyName)
                continue;
            if (File.Exists(disk.PathOf(FolderIdentity.Name)))
                break;
            file.MoveTo(disk.PathOf(file.Name), overwrite: true);
            FileSync.SyncFolderOf(file.FullName);
        }
        committed.Delete(recursive: true);
    }
}
