using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace KvStore.Loop;

/// <summary>
/// Wakes one thread, with a single system call on Linux: eventfd(2). .NET's events and monitors wake it while they
/// still hold their own locks, so two threads on one core switch back and forth several times.
/// </summary>
public sealed unsafe partial class Doorbell : IDisposable
{
    private const int CloseOnExec = 0x80000;

    private readonly AutoResetEvent? _event;

    /// <summary>Creates one that has not rung.</summary>
    /// <exception cref="IOException">The process has no file descriptors left.</exception>
    public Doorbell()
    {
        if (OperatingSystem.IsLinux())
            File = Epoll.Opened(eventfd(0, CloseOnExec), "eventfd");
        else
            _event = new AutoResetEvent(initialState: false);
    }

    /// <summary>Becomes readable with each ring; null on other systems than Linux.</summary>
    internal SafeFileHandle? File { get; }

    /// <summary>Ends the current wait, or else the next one. Any thread, also after disposal.</summary>
    public void Ring()
    {
        var one = 1L;
        try
        {
            if (File is null)
                _event!.Set();
            else
                _ = write(File, &one, sizeof(long));
        }
        catch (ObjectDisposedException)
        {
            // The thread that waited has ended meanwhile.
        }
    }

    /// <summary>Waits for a ring. A signal may end the wait early, so the caller checks its condition again.</summary>
    public void Wait()
    {
        long rings;
        if (File is null)
            _event!.WaitOne();
        else
            _ = read(File, &rings, sizeof(long));
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        File?.Dispose();
        _event?.Dispose();
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int eventfd(uint start, int flags);

    [LibraryImport("libc")]
    private static partial nint read(SafeFileHandle file, void* bytes, nint count);

    [LibraryImport("libc")]
    private static partial nint write(SafeFileHandle file, void* bytes, nint count);
}
