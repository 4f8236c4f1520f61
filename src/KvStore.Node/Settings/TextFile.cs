using System.Text;

namespace KvStore.Node;

/// <summary>Writes text files that people read too.</summary>
internal static class TextFile
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>
    /// Puts lines in the place of a file: it is there wholly or as it was, whatever happens to the machine. There may
    /// be secrets in it: a new one is its owner's, another stays as readable as it was.
    /// </summary>
    /// <exception cref="IOException">It can't be written, or the change may not be on disk.</exception>
    /// <exception cref="UnauthorizedAccessException">As above.</exception>
    public static void Replace(string path, IEnumerable<string> lines)
    {
        var temporary = path + ".new";
        File.Delete(temporary);
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = File.Exists(path) ? File.GetUnixFileMode(path) : OwnerOnly;
        using (var file = new FileStream(temporary, options))
        {
            file.Write(Encoding.UTF8.GetBytes(string.Concat(lines.Select(static line => line + '\n'))));
            file.Flush();
            FileSync.SyncFile(file.SafeFileHandle, temporary);
        }
        File.Move(temporary, path, overwrite: true);
        FileSync.SyncFolderOf(path);
    }
}
