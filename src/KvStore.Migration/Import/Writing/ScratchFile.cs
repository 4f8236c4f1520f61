namespace KvStore.Migration.Import.Writing;

/// <summary>Temporary files that only their owner can read, and that disappear even if the process is killed.</summary>
internal static class ScratchFile
{
    private const int BufferBytes = 64 * 1024;

    public static FileStream Create()
    {
        var path = Path.GetTempFileName();
        var options = OperatingSystem.IsWindows() ? FileOptions.DeleteOnClose : FileOptions.None;
        var file = new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.None, BufferBytes, options);
        if (!OperatingSystem.IsWindows())
            File.Delete(path);
        return file;
    }

    /// <summary>Copies a pipe. It may never end, so a tenth of the disk's free space is left for others.</summary>
    /// <exception cref="IOException">It does not fit.</exception>
    public static async Task<FileStream> CopyAsync(Stream input, string name, long? freeBytes = null)
    {
        var folder = Path.GetTempPath();
        var (copy, buffer) = (Create(), new byte[BufferBytes]);
        try
        {
            var maxBytes = (freeBytes ?? FreeBytesOf(folder)) / 10 * 9;
            while (await input.ReadAsync(buffer) is > 0 and var count)
            {
                if (copy.Position + count > maxBytes)
                {
                    throw new IOException(
                        $"nothing was imported: {name} exceeds the {maxBytes} bytes that {folder} has room for; "
                        + "name a file instead of a pipe, or set TMPDIR");
                }
                await copy.WriteAsync(buffer.AsMemory(0, count));
            }
            copy.Position = 0;
            return copy;
        }
        catch
        {
            await copy.DisposeAsync();
            throw;
        }
    }

    // On Windows, only a drive with a letter can be asked.
    private static long FreeBytesOf(string folder) =>
        folder.StartsWith(@"\\", StringComparison.Ordinal) ? long.MaxValue : new DriveInfo(folder).AvailableFreeSpace;
}
