using System.Text;

namespace KvStore.Backup.Redis;

/// <summary>
/// The RDB file that a node saves. A hidden file beside it tells the node's own saves from a file that someone has put
/// there, even a copy of an earlier save.
/// <code>
/// record = stamp stamp                      they differ while the file is replaced
/// stamp  = length:16 " " modified:16 LF     hexadecimal
/// </code>
/// </summary>
/// <param name="path">Its full path.</param>
public sealed class RdbFile(string path)
{
    private const int StampBytes = 34;

    // A new file gets the permissions of the last, because backup jobs often run as another user.
    private UnixFileMode? _mode;

    /// <summary>Its full path.</summary>
    public string FullName => path;

    /// <summary>Redis's <c>dir</c>.</summary>
    public string Folder => Path.GetDirectoryName(path)!;

    /// <summary>Whether the file exists, and is unchanged since a node saved it.</summary>
    public bool IsOwn
    {
        get
        {
            try
            {
                return IsClaimed && StampOf(new FileInfo(path)) is { } stamp
                    && File.ReadAllText(RecordPath).Contains(stamp, StringComparison.Ordinal);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                return false;
            }
        }
    }

    /// <summary>Whether a node has taken the folder over.</summary>
    internal bool IsClaimed => File.Exists(RecordPath);

    private string RecordPath => Path.Combine(Folder, $".{Path.GetFileName(path)}.kvstore");

    /// <summary>Writes a temporary file, syncs it, and renames it. After a failure, the old file is intact.</summary>
    /// <param name="write">Writes the contents.</param>
    /// <param name="keepForeign">Moves a file that is not the node's own out of the way, or throws.</param>
    internal void Replace(Action<Stream> write, Action keepForeign)
    {
        var temporary = RecordPath + BackupFile.TemporarySuffix;
        using var file = BackupFile.Create(temporary, excludesGroup: false);
        try
        {
            write(file);
            // Windows may otherwise set the time when the file is closed.
            File.SetLastWriteTimeUtc(file.SafeFileHandle, File.GetLastWriteTimeUtc(file.SafeFileHandle));
            RememberMode();
            if (_mode is { } mode && !OperatingSystem.IsWindows())
                File.SetUnixFileMode(file.SafeFileHandle, mode);
            FileSync.SyncFile(file.SafeFileHandle, temporary);
            var stamp = StampOf(new FileInfo(temporary))!;
            keepForeign();
            Record(stamp, StampOf(new FileInfo(path)) ?? stamp);
            File.Move(temporary, path, overwrite: true);
            FileSync.SyncFolderOf(path);
            Record(stamp, stamp);
        }
        catch
        {
            File.Delete(temporary);
            throw;
        }
    }

    internal void RememberMode()
    {
        if (!OperatingSystem.IsWindows() && File.Exists(path))
            _mode = File.GetUnixFileMode(path) | UnixFileMode.UserRead | UnixFileMode.UserWrite;
    }

    internal void Claim()
    {
        if (!IsClaimed)
            Record("", "");
    }

    private static string? StampOf(FileInfo file) =>
        file.Exists ? $"{file.Length:x16} {file.LastWriteTimeUtc.Ticks:x16}\n" : null;

    // In place, so that a crash leaves the old record or the new one.
    private void Record(string first, string second)
    {
        using var record = PrivateFiles.OpenHandle(RecordPath, FileMode.OpenOrCreate, FileShare.ReadWrite);
        RandomAccess.Write(record, Encoding.ASCII.GetBytes((first + second).PadRight(2 * StampBytes)), fileOffset: 0);
        FileSync.SyncFile(record, RecordPath);
        FileSync.SyncFolderOf(RecordPath);
    }
}
