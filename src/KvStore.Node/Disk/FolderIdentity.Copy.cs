using KvStore.Core;
using KvStore.Core.Log;

namespace KvStore.Node.Disk;

/// <content>
/// The file <c>identity.copy</c> has the same bytes, because no peer can supply them. Releases up to 0.7.0 do not
/// update it, so it may be stale: it counts only in place of a lost original, and only if no header contradicts it.
/// </content>
public sealed partial record FolderIdentity
{
    internal const string CopyName = "identity.copy";

    /// <summary>Rewrites whichever file differs from this identity. Returns a warning, or null.</summary>
    internal string? Mend(FileDisk disk)
    {
        if (!IsStoredIn(disk.PathOf(Name)))
        {
            var lost = $"the file '{Name}' of {disk.Folder} is damaged or missing";
            return Rewrite(disk, Name, source: CopyName) is { } failure
                ? $"{lost} and can't be rewritten ({failure}), so the node uses '{CopyName}'; check the disk"
                : $"{lost}, and was restored from '{CopyName}'; check the disk";
        }
        if (IsStoredIn(disk.PathOf(CopyName)) || Rewrite(disk, CopyName, source: Name) is not { } reason)
            return null;
        return $"the file '{CopyName}' of {disk.Folder} can't be written ({reason}); the next start tries again";
    }

    // The path of the file that stands for the identity; null if there is none.
    private static string? Locate(string folder)
    {
        var (original, copy) = (Path.Combine(folder, Name), Path.Combine(folder, CopyName));
        if (File.Exists(original))
            return original;
        try
        {
            return File.Exists(copy) && Find(folder) is not null ? copy : null;
        }
        catch (DataFolderException)
        {
            return null;
        }
    }

    private static FolderIdentity ReadEither(string folder)
    {
        try
        {
            return Read(folder, Name) ?? FindCopy(folder) ?? throw Damaged(folder);
        }
        catch (IOException error)
        {
            return FindCopy(folder) ?? throw Unusable(folder, error);
        }
    }

    private static FolderIdentity? FindCopy(string folder)
    {
        if (!File.Exists(Path.Combine(folder, CopyName)) || Read(folder, CopyName) is not { } copy)
            return null;
        var isStale = LogFiles(folder).Any(name => WriterOf(folder, name) is { } writer && writer != copy.Replica);
        return isStale ? null : copy;
    }

    private static IEnumerable<string> LogFiles(string folder) =>
        (Directory.Exists(folder) ? Directory.GetFiles(folder) : []).Select(static path => Path.GetFileName(path))
            .Where(LogFormat.HasRecords).Order(StringComparer.Ordinal);

    private static ReplicaId? WriterOf(string folder, string name)
    {
        using var file = new OpenFile(
            name, File.OpenHandle(Path.Combine(folder, name), share: FileShare.ReadWrite | FileShare.Delete));
        return LogHeader.WriterOf(file);
    }

    private bool IsStoredIn(string path)
    {
        var bytes = Format();
        try
        {
            return new FileInfo(path).Length == bytes.Length && File.ReadAllBytes(path).AsSpan().SequenceEqual(bytes);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    // Returns null, or why it failed. One file suffices for a start.
    private string? Rewrite(FileDisk disk, string name, string source)
    {
        try
        {
            disk.WriteAtomically(name, Format());
            // This time says when the database was created.
            File.SetLastWriteTimeUtc(disk.PathOf(name), File.GetLastWriteTimeUtc(disk.PathOf(source)));
            return null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return error.Message;
        }
    }
}
