using System.Text;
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

    private const string Unfinished = "damaged" + LogFormat.Unfinished;

    /// <summary>
    /// An empty file in each subfolder that was there when a later repair began. It identifies the current subfolder
    /// even if the marker's contents are damaged.
    /// </summary>
    private const string Superseded = "superseded";

    /// <summary>An operator's choices when the node at this gateway asks about a possible loss.</summary>
    public static string Remedy(string gateway) =>
        "start any voter that is down. To go on with all readable records and the peers' data instead, "
        + $"run kv keep --at {(gateway.Length > 0 ? gateway : "NODE")}";

    /// <summary>The paths of those that exist in a data folder.</summary>
    public static IReadOnlyList<string> List(string folder) => [.. Paths(folder).Where(Directory.Exists)];

    /// <summary>The path for the next one; null if there are too many.</summary>
    public static string? NextPath(string folder) => Paths(folder).FirstOrDefault(static path => !Path.Exists(path));

    /// <summary>The path of the one that the unfinished repair has made; null if it is gone or unknown.</summary>
    public static string? FindCurrent(FileDisk disk) =>
        Array.Find([disk.PathOf(Unfinished), MarkedPath(disk) ?? OnlyPath(disk.Folder)], Directory.Exists);

    /// <summary>
    /// Keeps the files and marks the repair, or finishes doing so after a crash. Runs on the disk's thread.
    /// </summary>
    /// <param name="disk">The data folder, whose log is not open yet.</param>
    /// <param name="lastSegment">The segment that opening the log truncates. The other files are only deleted.</param>
    public static void Keep(FileDisk disk, string? lastSegment)
    {
        var unfinished = disk.PathOf(Unfinished);
        if (!File.Exists(disk.PathOf(KeepDamagedFiles.Marker)))
        {
            var next = NextPath(disk.Folder) ?? throw new IOException($"{MaxFolders} copies exist already.");
            foreach (var earlier in List(disk.Folder))
                Supersede(earlier);
            if (Directory.Exists(unfinished))
                Directory.Delete(unfinished, recursive: true);
            FileSync.CreateFolder(unfinished);
            foreach (var name in disk.Files.Where(IsReadByRecovery))
                Duplicate(disk.PathOf(name), Path.Combine(unfinished, name), mayLink: name != lastSegment);
            FileSync.SyncFolderOf(Path.Combine(unfinished, FolderIdentity.Name));
            Mark(disk, next);
        }
        // After the marker, so that a repair takes one name however often it is interrupted.
        if (Directory.Exists(unfinished) && (MarkedPath(disk) ?? NextPath(disk.Folder)) is { } path)
        {
            if (MarkedPath(disk) is null)
                Mark(disk, path);
            Directory.Move(unfinished, path);
            FileSync.SyncFolderOf(path);
        }
    }

    private static void Mark(FileDisk disk, string path) =>
        disk.WriteAtomically(KeepDamagedFiles.Marker, Encoding.UTF8.GetBytes(Path.GetFileName(path)));

    private static void Supersede(string path)
    {
        var mark = Path.Combine(path, Superseded);
        try
        {
            PrivateFiles.OpenHandle(mark, FileMode.OpenOrCreate, FileShare.ReadWrite).Dispose();
            FileSync.SyncFolderOf(mark);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // An intact marker suffices, so the repair goes on.
        }
    }

    private static bool MayBeCurrent(string path) => !File.Exists(Path.Combine(path, Superseded));

    // Of two, either may be the newer, since an operator may have freed the first name in between.
    private static string? OnlyPath(string folder) =>
        List(folder).Where(MayBeCurrent).ToList() is [var only] ? only : null;

    // The marker of release 0.4.0 is empty.
    private static string? MarkedPath(FileDisk disk)
    {
        var name = File.ReadAllText(disk.PathOf(KeepDamagedFiles.Marker));
        return Paths(disk.Folder).Where(MayBeCurrent).FirstOrDefault(path => Path.GetFileName(path) == name);
    }

    private static IEnumerable<string> Paths(string folder) =>
        Enumerable.Range(1, MaxFolders).Select(number => Path.Combine(folder, $"damaged-{number}"));

    private static bool IsReadByRecovery(string name) =>
        name is FolderIdentity.Name or FolderIdentity.CopyName
        || LogFormat.HasRecords(name) || LogFormat.IsMarker(name);

    private static void Duplicate(string from, string to, bool mayLink)
    {
        if (!mayLink || !TryLink(from, to))
            File.Copy(from, to);
        using var file = File.OpenHandle(to, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        FileSync.SyncFile(file, to);
    }

    private static bool TryLink(string from, string to)
    {
        try
        {
            File.CreateHardLink(to, from);
            return true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // Not every file system has hard links.
            return false;
        }
    }
}
