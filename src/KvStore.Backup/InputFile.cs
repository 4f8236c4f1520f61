namespace KvStore.Backup;

/// <summary>Opens a file that a user has named, for readers that need its length and read it twice.</summary>
public static class InputFile
{
    private const int BufferBytes = 64 * 1024;

    /// <summary>Opens it for reading.</summary>
    /// <param name="path">The file.</param>
    /// <param name="allowsPipe">Whether the caller copies a stream that cannot seek.</param>
    /// <exception cref="IOException">It cannot be opened, or is a device or a pipe.</exception>
    public static FileStream Open(string path, bool allowsPipe = false)
    {
        var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.Read, BufferBytes);
        try
        {
            if (!file.CanSeek)
                return allowsPipe ? file : throw new IOException($"{path} is a pipe; save its data to a file first");
            // Such as /dev/zero, which has no length and never ends.
            return file.Length == 0 && file.ReadByte() >= 0
                ? throw new IOException($"{path} is a device or a special file; save its data to a file first")
                : file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }
}
