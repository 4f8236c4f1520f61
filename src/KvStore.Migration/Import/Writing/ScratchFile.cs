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
}
