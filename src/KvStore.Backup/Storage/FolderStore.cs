namespace KvStore.Backup.Storage;

/// <summary>Stores objects as files. A crash may leave a file whose name is its key plus <c>.tmp</c>.</summary>
internal sealed class FolderStore(string folder) : IObjectStore
{
    public string Location => folder;

    public Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<StoredObject>>([.. List(prefix)]);

    // On its own thread, because a mount can hang, and the node's actors share the thread pool.
    public Task PutAsync(string key, Stream content, CancellationToken cancellation) => Task.Factory.StartNew(
        () => Put(PathOf(key), content), cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public async Task ReadAsync(string key, long offset, Memory<byte> buffer, CancellationToken cancellation)
    {
        await using var file = new FileStream(
            PathOf(key), FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete, bufferSize: 0);
        if (file.Length < offset + buffer.Length)
            throw new IOException($"{file.Name} is truncated");
        file.Position = offset;
        await file.ReadExactlyAsync(buffer, cancellation);
    }

    public Task DeleteAsync(string key, CancellationToken cancellation)
    {
        var parent = Path.GetDirectoryName(PathOf(key));
        if (!Directory.Exists(parent))
            return Task.CompletedTask;
        File.Delete(PathOf(key));
        if (key.Contains('/', StringComparison.Ordinal) && !Directory.EnumerateFileSystemEntries(parent).Any())
            Directory.Delete(parent);
        return Task.CompletedTask;
    }

    public void Dispose()
    {
    }

    private static void Put(string path, Stream content)
    {
        FileSync.CreateFolder(Path.GetDirectoryName(path)!);
        var incomplete = path + ".tmp";
        try
        {
            var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write, BufferSize = 0 };
            using (var file = PrivateFiles.Open(incomplete, options))
            {
                content.Position = 0;
                content.CopyTo(file);
                FileSync.SyncFile(file.SafeFileHandle, incomplete);
            }
            File.Move(incomplete, path, overwrite: true);
        }
        catch
        {
            File.Delete(incomplete);
            throw;
        }
        FileSync.SyncFolderOf(path);
    }

    private string PathOf(string key) => Path.GetFullPath(Path.Combine(folder, key));

    private IEnumerable<StoredObject> List(string prefix)
    {
        var parent = prefix[..(prefix.LastIndexOf('/') + 1)];
        var directory = new DirectoryInfo(PathOf(parent));
        foreach (var entry in directory.Exists ? directory.GetFileSystemInfos() : [])
        {
            var key = parent + entry.Name;
            if (!key.StartsWith(prefix, StringComparison.Ordinal) || !entry.Exists)
                continue;
            foreach (var found in entry is FileInfo file ? [new(key, file.Length)] : List(key + "/"))
                yield return found;
        }
    }
}
