using System.Globalization;
using KvStore.Search.Jobs;

namespace KvStore.Node.Search;

// A node with a data folder saves each HNSW graph as graphs/ID.kvg, where the id is a hash of the index's name and the
// field's position and options. The file (GraphFile) has a hash and the links of each vector, about 80 bytes by
// default, but no keys or vectors. It is only a cache.
//
// * Once enough of the graph has changed, the file is replaced by a rename. A clean stop saves nothing more.
// * After a start, the index reads its keys, and then matches the saved nodes with the vectors by hash (GraphRestore).
//   New vectors are linked, and the neighbours of missing ones are reconnected.
// * The graph is rebuilt if half of the saved nodes are missing. It is rebuilt with a warning if the file is damaged,
//   or has another id or version.
// * If a write fails, or could take too much of the free space, the node warns once, and the old file stays.
// * Dropping the index deletes the file. Scrubbing and backups ignore the files, and a new node builds its own graphs.

/// <summary>
/// Saved vector graphs, in a subfolder of the data folder, where recovery and repair do not look. Nothing is synced: a
/// file that a power cut has torn fails its checksum.
/// </summary>
internal sealed class GraphFolder(string dataFolder, Func<long> freeBytes, Action<string> warn) : IGraphStore
{
    public const string Name = "graphs";

    private const string Extension = ".kvg";
    private const int BufferBytes = 64 * 1024;

    /// <summary>A file may take one part in so many of the free space, which the log needs more.</summary>
    private const int FreeSpaceRatio = 16;

    /// <summary>A node that stops waits this long for a file that is being written.</summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);

    private readonly string _folder = Path.Combine(dataFolder, Name);

    // Held while the folder changes.
    private readonly Lock _lock = new();
    private bool _isFailing;
    private volatile bool _isClosed;

    public void Read(ulong id, Action<Stream> read)
    {
        var path = PathOf(id);
        try
        {
            if (_isClosed || !File.Exists(path))
                return;
            using var file = new FileStream(
                path, FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete, BufferBytes);
            read(file);
        }
        catch (Exception error) when (error is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            warn($"the saved vector graph {path} is ignored and will be rebuilt: {error.Message}");
        }
    }

    public void Write(ulong id, long sizeBytes, Action<Stream> write) => Change(() =>
    {
        if (freeBytes() / FreeSpaceRatio < sizeBytes)
            throw new IOException("the disk is nearly full");
        PrivateFiles.CreateFolder(_folder);
        var temporary = Path.Combine(_folder, "unfinished" + Extension);
        try
        {
            var handle = PrivateFiles.OpenHandle(temporary, FileMode.Create, FileShare.None);
            using (var file = new FileStream(handle, FileAccess.ReadWrite))
                write(file);
            if (!_isClosed)
                File.Move(temporary, PathOf(id), overwrite: true);
            _isFailing = false;
        }
        finally
        {
            File.Delete(temporary);
        }
    });

    public void Retain(IReadOnlySet<ulong> ids) => Change(() =>
    {
        if (!Directory.Exists(_folder))
            return;
        var files = Directory.GetFiles(_folder, "*" + Extension);
        foreach (var path in files.Except(ids.Select(PathOf), StringComparer.Ordinal))
            File.Delete(path);
        if (!Directory.EnumerateFileSystemEntries(_folder).Any())
            Directory.Delete(_folder);
    });

    /// <summary>Ends all changes. Call it before the data folder is unlocked.</summary>
    public void Close()
    {
        var isIdle = _lock.TryEnter(CloseTimeout);
        _isClosed = true;
        if (isIdle)
            _lock.Exit();
    }

    private string PathOf(ulong id) =>
        Path.Combine(_folder, id.ToString("x16", CultureInfo.InvariantCulture) + Extension);

    private void Change(Action change)
    {
        lock (_lock)
        {
            try
            {
                if (!_isClosed)
                    change();
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                if (!_isFailing)
                    warn($"cannot update the vector graphs in {_folder}, so a restart may be slower: {error.Message}");
                _isFailing = true;
            }
        }
    }
}
