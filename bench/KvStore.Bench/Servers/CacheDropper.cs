using System.Runtime.InteropServices;

namespace KvStore.Bench.Servers;

/// <summary>
/// Keeps the files under a folder out of the page cache until it is disposed. Unlike a memory cgroup, it needs no
/// privileges. Pages that are not yet written stay until a later pass.
/// </summary>
internal sealed partial class CacheDropper : IDisposable
{
    /// <summary>In this time, a disk reads well under 1 % of a million values.</summary>
    public const int IntervalMs = 100;

    private const int ReadOnlyCloseOnExec = 0x80000;
    private const int DontNeed = 4;

    private readonly string _folder;
    private readonly Thread _thread;
    private volatile bool _isDisposed;

    public CacheDropper(string folder)
    {
        _folder = folder;
        _thread = new Thread(Run) { IsBackground = true };
        _thread.Start();
    }

    /// <summary>Writes the files to the disk, and drops all of their pages.</summary>
    public void Flush() => Drop(syncs: true);

    /// <inheritdoc/>
    public void Dispose()
    {
        _isDisposed = true;
        _thread.Join();
    }

    private void Run()
    {
        while (!_isDisposed)
        {
            Drop(syncs: false);
            Thread.Sleep(IntervalMs);
        }
    }

    private void Drop(bool syncs)
    {
        try
        {
            foreach (var path in Directory.EnumerateFiles(_folder, "*", SearchOption.AllDirectories))
            {
                // File.OpenHandle would take a lock, which conflicts with the server's.
                var file = Open(path, ReadOnlyCloseOnExec);
                if (file < 0)
                    continue;
                if (syncs)
                    _ = Sync(file);
                _ = Advise(file, 0, 0, DontNeed);
                _ = Close(file);
            }
        }
        catch (DirectoryNotFoundException)
        {
            // An interrupt has deleted the folder.
        }
    }

    [LibraryImport("libc", EntryPoint = "open", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "fdatasync")]
    private static partial int Sync(int file);

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    private static partial int Advise(int file, long offset, long length, int advice);

    [LibraryImport("libc", EntryPoint = "close")]
    private static partial int Close(int file);
}
