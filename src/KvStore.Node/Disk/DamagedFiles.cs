using KvStore.Core.Log;

namespace KvStore.Node.Disk;

/// <summary>
/// The subfolders <c>damaged-N</c>, each of which has the files of a data folder as a start found them. Only an
/// operator deletes one, since it may have writes that no peer received.
/// </summary>
internal static class DamagedFiles
{
    /// <summary>Each is as large as the data, and a disk that damages files this often needs an operator.</summary>
    public const int MaxFolders = 2;

    /// <summary>The paths of those that exist in a data folder.</summary>
    public static IReadOnlyList<string> List(string folder) => [.. Paths(folder).Where(Directory.Exists)];

    /// <summary>The path for the next one; null if there are too many.</summary>
    public static string? NextPath(string folder) => Paths(folder).FirstOrDefault(static path => !Path.Exists(path));

    /// <summary>
    /// Keeps the files and marks the repair, or finishes doing so after a crash. Runs on the disk's thread.
    /// </summary>
    /// <param name="disk">The data folder, whose log is not open yet.</param>
    /// <param name="lastSegment">The segment that opening the log truncates. The other files are only deleted.</param>
    public static void Keep(FileDisk disk, string? lastSegment)
    {
        var unfinished = disk.PathOf("damaged" + LogFormat.Unfinished);
        if (!File.Exists(disk.PathOf(KeepDamagedFiles.Marker)))
        {
            if (Directory.Exists(unfinished))
                Directory.Delete(unfinished, recursive: true);
            FileSync.CreateFolder(unfinished);
            foreach (var name in disk.Files.Where(IsReadByRecovery))
                Duplicate(disk.PathOf(name), Path.Combine(unfinished, name), mayLink: name != lastSegment);
            FileSync.SyncFolderOf(Path.Combine(unfinished, FolderIdentity.Name));
            disk.WriteAtomically(KeepDamagedFiles.Marker, []);
        }
        // After the marker, so that a repair takes one name however often it is interrupted.
        if (Directory.Exists(unfinished) && NextPath(disk.Folder) is { } path)
        {
            Directory.Move(unfinished, path);
            FileSync.SyncFolderOf(path);
        }
    }

    private static IEnumerable<string> Paths(string folder) =>
        Enumerable.Range(1, MaxFolders).Select(number => Path.Combine(folder, $"damaged-{number}"));

    private static bool IsReadByRecovery(string name) =>
        name == FolderIdentity.Name || LogFormat.TrySegment(name, out _) || LogFormat.TrySnapshot(name, out _);

    private static void Duplicate(string from, string to, bool mayLink)
    {
        if (!mayLink || !SystemCalls.TryLink(from, to))
            File.Copy(from, to);
        using var file = File.OpenHandle(to, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        FileSync.SyncFile(file, to);
    }
}
