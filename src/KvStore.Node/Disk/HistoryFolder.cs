using KvStore.Core.Log;
using KvStore.Core.Log.Retention;

namespace KvStore.Node.Disk;

/// <summary>The subfolder with the kept files. A file's modification time says when it was replaced.</summary>
internal sealed class HistoryFolder : IHistoryFolder
{
    private readonly string _current;
    private readonly string _kept;
    private readonly FileSpace _space;

    // The disk's thread changes the folder, and so does any thread whose write finds the disk full.
    private readonly Lock _changing = new();
    private long _bytes;

    // A file that is being deleted counts as both kept and free, so the sum from before bounds the result meanwhile.
    private long _freeBeforeDeletion = long.MaxValue;
    private int _deletions;

    public HistoryFolder(string dataFolder, FileSpace space)
    {
        (_current, _kept, _space) = (dataFolder, Path.Combine(dataFolder, LogFormat.HistoryFolder), space);
        Try(Measure);
    }

    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>The free space with that of the kept files; <see cref="long.MaxValue"/> if it is unknown.</summary>
    public long FreeBytes
    {
        get
        {
            var deletions = Volatile.Read(ref _deletions);
            var (most, kept) = (Volatile.Read(ref _freeBeforeDeletion), Bytes);
            var free = _space.FreeBytes;
            if (free == long.MaxValue)
                return free;
            return deletions == Volatile.Read(ref _deletions) ? Math.Min(most, free + kept) : FreeBytes;
        }
    }

    /// <summary>ENOSPC, EDQUOT on Linux and on macOS, and their equivalents on Windows.</summary>
    public static bool IsDiskFull(IOException error) =>
        (uint)error.HResult is 28 or 122 or 69 or 0x80070027 or 0x80070070 or 0x8007050F;

    public IReadOnlyList<StoredFile> List() =>
    [
        .. FilesIn(_current).Select(static file => new StoredFile(file.Name, file.Length)),
        .. FilesIn(_kept).Select(static file =>
            new StoredFile(file.Name, file.Length, new DateTimeOffset(file.LastWriteTimeUtc).ToUnixTimeMilliseconds())),
    ];

    public IDiskFile Open(string name) => new OpenFile(name, File.OpenHandle(
        Array.Find([Path.Combine(_current, name), Path.Combine(_kept, name)], File.Exists)
            ?? throw new FileNotFoundException($"{name} is not in the history.", name),
        share: FileShare.ReadWrite | FileShare.Delete));

    public void Delete(IEnumerable<string> names)
    {
        lock (_changing)
        {
            var paths = names.Select(name => Path.Combine(_kept, name)).ToList();
            try
            {
                Volatile.Write(ref _freeBeforeDeletion, FreeBytes);
                Interlocked.Increment(ref _deletions);
                paths.ForEach(_space.Delete);
                if (paths.Count > 0)
                    FileSync.SyncFolderOf(paths[0]);
                _space.Settle();
            }
            finally
            {
                Measure();
                Volatile.Write(ref _freeBeforeDeletion, long.MaxValue);
            }
        }
    }

    /// <summary>Moves a current file here, if it can.</summary>
    public void Keep(string name, long nowMs) => Try(() =>
    {
        var path = Path.Combine(_kept, name);
        FileSync.CreateFolder(_kept);
        File.Move(Path.Combine(_current, name), path, overwrite: true);
        Interlocked.Add(ref _bytes, new FileInfo(path).Length);
        File.SetLastWriteTimeUtc(path, DateTime.UnixEpoch.AddMilliseconds(nowMs));
        using var file = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
        SystemCalls.DropCached(file, RandomAccess.GetLength(file));
    });

    /// <summary>Deletes all kept files, if it can, because the disk is full.</summary>
    public void MakeRoom()
    {
        if (Bytes > 0)
            Try(() => Pruning.Clear(this));
    }

    private static IEnumerable<FileInfo> FilesIn(string folder) => Directory.Exists(folder)
        ? new DirectoryInfo(folder).EnumerateFiles().Where(static f => LogFormat.HasRecords(f.Name) && f.Exists)
        : [];

    private void Measure() => Volatile.Write(ref _bytes, FilesIn(_kept).Sum(static file => file.Length));

    private void Try(Action change)
    {
        try
        {
            lock (_changing)
                change();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // History never fails the log. Pruning removes the files before a gap.
        }
    }
}
