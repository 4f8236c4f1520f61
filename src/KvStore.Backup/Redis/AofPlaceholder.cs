using System.Text;

namespace KvStore.Backup.Redis;

/// <summary>
/// Takes the place of an AOF that a node has moved away. With <c>appendonly yes</c> and no AOF, Redis would ignore the
/// RDB file and start empty. It stops at this file instead, and prints the text as the name of an unknown command.
/// </summary>
public static class AofPlaceholder
{
    private const string Text =
        "KvStore has used this folder and writes no AOF. To load its RDB file, start with --appendonly no";

    private static readonly byte[] Contents = Encoding.ASCII.GetBytes($"*1\r\n${Text.Length}\r\n{Text}\r\n");

    /// <summary>Whether the path of Redis's single AOF has a placeholder.</summary>
    public static bool IsAt(string path)
    {
        try
        {
            return Directory.Exists(path)
                ? Directory.GetFileSystemEntries(path).Length == 0
                : File.Exists(path) && new FileInfo(path).Length == Contents.Length
                    && File.ReadAllBytes(path).AsSpan().SequenceEqual(Contents);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Creates one if the path is free.</summary>
    /// <param name="path">The path of the single AOF, which later releases of Redis also look for.</param>
    /// <param name="wasUsed">
    /// True after Redis 6, whose backup jobs would copy a file. A folder stops both them and that server.
    /// </param>
    internal static void Create(string path, bool wasUsed)
    {
        if (Path.Exists(path))
            return;
        if (wasUsed)
        {
            FileSync.CreateFolder(path);
            return;
        }
        var temporary = path + BackupFile.TemporarySuffix;
        using (var file = File.OpenHandle(temporary, FileMode.Create, FileAccess.Write))
        {
            RandomAccess.Write(file, Contents, fileOffset: 0);
            FileSync.SyncFile(file, temporary);
        }
        File.Move(temporary, path);
        FileSync.SyncFolderOf(path);
    }

    /// <summary>Removes the folder into which a Redis has moved the placeholder before it stopped.</summary>
    internal static void RemoveAdopted(string folder, string name)
    {
        var (moved, manifest) = (Path.Combine(folder, name), Path.Combine(folder, name + ".manifest"));
        if (!File.Exists(moved) || !IsAt(moved)
            || Directory.GetFileSystemEntries(folder).Except([moved, manifest], StringComparer.Ordinal).Any())
            return;
        File.Delete(manifest);
        File.Delete(moved);
        Directory.Delete(folder);
    }
}
