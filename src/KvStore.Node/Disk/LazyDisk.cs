using KvStore.Core.Log;

namespace KvStore.Node.Disk;

/// <summary>A data folder that is created and locked only at its first use. Listing it is not a use.</summary>
internal sealed class LazyDisk(string folder) : IDisk
{
    private FileDisk? _disk;

    public IReadOnlyList<string> Files => Directory.Exists(folder)
        ? [.. new DirectoryInfo(folder).EnumerateFiles().Select(static f => f.Name).Order(StringComparer.Ordinal)]
        : [];

    public ulong Boot => Opened.Boot;

    public long FreeBytes => Opened.FreeBytes;

    public Action<DiskDone>? Completed { get; set; }

    private FileDisk Opened => _disk ??= new(folder) { Completed = done => Completed?.Invoke(done) };

    public IDiskFile Open(string name) => Opened.Open(name);

    public void Submit(DiskRequest request)
    {
        try
        {
            Opened.Submit(request);
        }
        catch (DataFolderException error)
        {
            Completed?.Invoke(new(request, File: null, error));
        }
    }

    public void Close() => _disk?.Close();

    public void Dispose() => _disk?.Dispose();
}
