using KvStore.Core.Backup;

namespace KvStore.Backup;

/// <summary>A private file without a name, which disappears even if the process is killed.</summary>
/// <param name="folder">Gets the file. It is created by the first write.</param>
internal sealed class TemporaryFile(string folder) : ISpillFile
{
    private FileStream? _file;

    /// <inheritdoc/>
    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        try
        {
            RandomAccess.Write((_file ??= Create()).SafeFileHandle, bytes, offset);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"a temporary file in {folder} can't be written: {error.Message}", error);
        }
    }

    /// <inheritdoc/>
    public void Read(long offset, Span<byte> destination)
    {
        _file!.Position = offset;
        _file.ReadExactly(destination);
    }

    /// <summary>Frees its space. A later write begins another file.</summary>
    public void Dispose()
    {
        _file?.Dispose();
        _file = null;
    }

    private FileStream Create()
    {
        var path = Path.Combine(folder, $"kvstore-{Path.GetRandomFileName()}.spool");
        var file = BackupFile.Create(path, excludesGroup: true);
        File.Delete(path);
        return file;
    }
}
