using KvStore.Backup.Storage;
using KvStore.Core.Backup;

namespace KvStore.Backup;

/// <summary>Moves a backup to or from a bucket through a temporary file, which can be read several times.</summary>
internal static class BucketBackup
{
    private const int DownloadBytes = 8 << 20;

    public static async Task WriteAsync(string url, BackupRun run, CancellationToken cancellation)
    {
        using var store = OpenParent(url, out var key);
        if (await FindAsync(store, key, cancellation) is not null)
            throw Exists();
        await run.ReadAsync(Path.GetTempPath());
        await using var file = CreateTemporary();
        await BackupFile.WriteCheckedAsync(file, run.WriteAsync, cancellation);
        if (!await store.TryCreateAsync(key, file, cancellation))
            throw Exists();

        BackupException Exists() => new($"{url} already exists: choose another prefix, or remove it");
    }

    public static async Task<BackupReader> OpenAsync(string url, Action<string> report, CancellationToken cancellation)
    {
        if (!url.EndsWith(BackupFormat.Extension, StringComparison.Ordinal))
            url = ObjectStore.Combine(url, BackupFormat.FileName);
        using var store = OpenParent(url, out var key);
        var found = await FindAsync(store, key, cancellation) ?? throw new BackupException($"there is no file {url}");
        var (file, buffer) = (CreateTemporary(), new byte[Math.Min(found.Length, DownloadBytes)]);
        try
        {
            while (file.Position < found.Length)
            {
                report($"downloading: {file.Position} of {found.Length} bytes");
                var part = buffer.AsMemory(0, (int)Math.Min(buffer.Length, found.Length - file.Position));
                await store.ReadAsync(key, file.Position, part, cancellation);
                await file.WriteAsync(part, cancellation);
            }
            return new(file, url);
        }
        catch
        {
            await file.DisposeAsync();
            throw;
        }
    }

    private static IObjectStore OpenParent(string url, out string key)
    {
        key = url[(url.LastIndexOf('/') + 1)..];
        return ObjectStore.Open(url[..^key.Length]);
    }

    private static async Task<StoredObject?> FindAsync(IObjectStore store, string key, CancellationToken cancellation)
    {
        var listed = await store.ListAsync(key, cancellation);
        return listed.FirstOrDefault(found => found.Key == key);
    }

    // Deleted while it is open, so that a crash leaves nothing.
    private static FileStream CreateTemporary()
    {
        var file = BackupFile.Create(Path.Combine(Path.GetTempPath(), Path.GetRandomFileName()), excludesGroup: true);
        File.Delete(file.Name);
        return file;
    }
}
