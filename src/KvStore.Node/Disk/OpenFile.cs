using KvStore.Core.Log;
using KvStore.Core.Log.Scrubbing;
using Microsoft.Win32.SafeHandles;

namespace KvStore.Node.Disk;

/// <summary>
/// A file of a <see cref="FileDisk"/>. The owner's thread writes and reads it; the disk's syncs, renames and cuts it.
/// </summary>
/// <remarks>
/// The file system marks reserved blocks as unwritten, and a sync that covers the first write to one has to save that
/// mark too, which takes about as long again. So a file that is synced often writes zeros ahead of its end, and one
/// sync saves the marks of many blocks.
/// </remarks>
/// <param name="name">Its name in the folder.</param>
/// <param name="handle">Becomes the file's.</param>
/// <param name="reserved">The bytes that a new file has reserved behind its head, all zeros.</param>
internal sealed class OpenFile(string name, SafeFileHandle handle, (long From, long To) reserved = default) : IDiskFile
{
    /// <summary>Few enough to keep no client waiting, and enough for fifty syncs of fifty small writes.</summary>
    internal const int ZeroBytes = 256 * 1024;

    /// <summary>Where a sync covers more, writing all twice costs more than the marks do.</summary>
    internal const int SmallSyncBytes = 64 * 1024;

    /// <summary>A log that grows by this much between two syncs would soon fill the page cache.</summary>
    /// <remarks>It must be below the half of the log's window, at which a sync begins.</remarks>
    internal const int LargeSyncBytes = 2 * 1024 * 1024;

    /// <summary>The kernel drops only whole runs of cached pages, which are up to this long.</summary>
    private const int FolioBytes = 2 * 1024 * 1024;

    private static readonly byte[] Zeros = new byte[ZeroBytes];

    private volatile string _name = name;

    // Set by the owner, and read by the disk's thread.
    private volatile bool _isSyncLarge;
    private long _lastWriteAt;

    // The owner's alone. No byte at or behind the first was written; the others are counts.
    private long _unwrittenFrom = reserved.From;
    private long _allocatedBytes = reserved.To;
    private long _bytesSinceSync;
    private long _bytesOfLastSync = long.MaxValue;

    /// <inheritdoc/>
    public string Name
    {
        get => _name;
        set => _name = value;
    }

    /// <summary>For the calls that the disk's thread makes.</summary>
    public SafeFileHandle Handle => handle;

    /// <inheritdoc/>
    public long Length => RandomAccess.GetLength(handle);

    /// <summary>The files to delete when a write finds the disk full.</summary>
    public HistoryFolder? History { get; init; }

    /// <summary>Allocates the blocks by which a new file grows.</summary>
    public FileSpace? Space { get; init; }

    private bool IsSyncedOften => Math.Max(_bytesOfLastSync, _bytesSinceSync) <= SmallSyncBytes;

    /// <summary>Has the check's next slice come from the device. The pages that the log still writes stay.</summary>
    public static OpenFile ForCheck(FileCheck check, SafeFileHandle file)
    {
        SystemCalls.DisableReadAhead(file);
        SystemCalls.DropCached(file, Math.Min(check.End, check.Offset + check.SliceBytes + FolioBytes));
        return new(check.Name, file);
    }

    /// <inheritdoc/>
    public int Read(long offset, Span<byte> destination)
    {
        var total = 0;
        while (total < destination.Length)
        {
            var count = RandomAccess.Read(handle, destination[total..], offset + total);
            if (count == 0)
                break;
            total += count;
        }
        return total;
    }

    /// <summary>Has the system begin to read a range, without waiting for it.</summary>
    public void BeginRead(long offset, long bytes)
    {
        try
        {
            SystemCalls.ReadAhead(handle, offset, bytes);
        }
        catch (ObjectDisposedException)
        {
            // The read itself will fail.
        }
    }

    /// <inheritdoc/>
    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        _bytesSinceSync += bytes.Length;
        Volatile.Write(ref _lastWriteAt, Math.Max(offset, _lastWriteAt));
        if (offset + bytes.Length > _unwrittenFrom)
        {
            _unwrittenFrom = offset + bytes.Length;
            // Before the bytes: when this throws, the caller takes them for not written.
            if (IsSyncedOften && _unwrittenFrom < reserved.To)
                WriteZerosAhead();
        }
        if (Space is not null && offset + bytes.Length > _allocatedBytes)
            _allocatedBytes = Space.Extend(handle, _allocatedBytes, offset, bytes.Length);
        WriteWithRoom(bytes, offset);
    }

    /// <summary>Notes that the owner has asked for a sync; called on its thread.</summary>
    public void OnSyncSubmitted() =>
        (_isSyncLarge, _bytesOfLastSync, _bytesSinceSync) = (_bytesSinceSync >= LargeSyncBytes, _bytesSinceSync, 0);

    /// <summary>Frees the pages of a large sync, which cost later writes less than fresh memory does.</summary>
    public void OnSynced()
    {
        if (_isSyncLarge)
            SystemCalls.DropCached(handle, Volatile.Read(ref _lastWriteAt));
    }

    /// <inheritdoc/>
    public void Cut(long length)
    {
        if (length >= Length)
            return;
        RandomAccess.SetLength(handle, length);
        _allocatedBytes = Math.Min(_allocatedBytes, length);
    }

    /// <inheritdoc/>
    public void Dispose() => handle.Dispose();

    private void WriteWithRoom(ReadOnlySpan<byte> bytes, long offset)
    {
        try
        {
            RandomAccess.Write(handle, bytes, offset);
        }
        catch (IOException error) when (History is not null && HistoryFolder.IsDiskFull(error))
        {
            History.MakeRoom();
            RandomAccess.Write(handle, bytes, offset);
        }
    }

    private void WriteZerosAhead()
    {
        var count = (int)Math.Min(ZeroBytes, reserved.To - _unwrittenFrom);
        WriteWithRoom(Zeros.AsSpan(0, count), _unwrittenFrom);
        _unwrittenFrom += count;
    }
}
