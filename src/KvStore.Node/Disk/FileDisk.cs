using KvStore.Core;
using KvStore.Core.Log;
using KvStore.Core.Replication.Messages;
using KvStore.Loop;
using Microsoft.Win32.SafeHandles;

namespace KvStore.Node.Disk;

/// <summary>
/// A data folder on the machine's disk. It holds the folder's lock file from its creation until it is closed; one
/// thread of its own carries requests out, in order, and gives the folder back. A short sync that the owner waits for
/// is done at once while the disk is quick: to wake the thread, and to be woken by it, takes longer than that.
/// </summary>
public sealed partial class FileDisk : IRepairableDisk, IHistoryDisk
{
    /// <summary>From this size on, a read takes long enough to delay others, and queues apart from them.</summary>
    private const int LongReadBytes = 128 * 1024;

    /// <summary>Up to this duration, syncing on the caller's thread costs less than switching threads.</summary>
    private static readonly TimeSpan QuickSync = TimeSpan.FromMicroseconds(300);

    private readonly TimeProvider _time;
    private readonly SafeFileHandle _lock;
    private readonly SafeFileHandle? _folderHandle;
    private readonly Thread _thread;
    private readonly FileSpace _space;
    private readonly HistoryFolder _history;
    private readonly Doorbell _doorbell;
    private readonly FileReaders _shortReads;
    private readonly FileReaders _longReads;

    // Filled by the owner, emptied by the thread, both under its monitor. Bounded by its owner: LogWriter and
    // SnapshotWriter have at most one sync, creation and publication each under way, and one deletion for each file.
    private readonly Queue<DiskRequest> _requests = [];
    private bool _closed;

    // How long the last sync took; written by the thread that has done it.
    private long _lastSyncTicks = long.MaxValue;
    private volatile bool _isBusy;

    /// <summary>Takes a folder, and creates it if it is not there.</summary>
    /// <param name="folder">Its path.</param>
    /// <param name="time">For how long a sync takes; null for the system's.</param>
    /// <exception cref="DataFolderException">It can't be created or written, or another process has it.</exception>
    public FileDisk(string folder, TimeProvider? time = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(folder);
        _time = time ?? TimeProvider.System;
        Folder = Path.GetFullPath(folder);
        _lock = FolderLock.Take(Folder);
        _space = new(Folder);
        _history = new(Folder, _space);
        (_shortReads, _longReads) = (new(Complete, _time), new(Complete, _time));
        WasUsed = File.Exists(PathOf(FolderIdentity.Name));
        try
        {
            _folderHandle = FileSync.OpenFolder(Folder);
            _doorbell = new Doorbell();
        }
        catch (IOException error)
        {
            _folderHandle?.Dispose();
            _lock.Dispose();
            throw new DataFolderException($"The data folder {Folder} can't be opened: {error.Message}", error);
        }
        _thread = new Thread(Run) { Name = "kv-disk", IsBackground = true };
        _thread.Start();
    }

    /// <summary>The folder's full path.</summary>
    public string Folder { get; }

    /// <summary>Whether the folder had an identity before this process took it.</summary>
    internal bool WasUsed { get; }

    /// <summary>For the node's log, which does not exist yet when the folder is identified; null for none.</summary>
    internal string? IdentityWarning { get; private set; }

    internal bool IsBusy => _isBusy;

    /// <inheritdoc/>
    public ulong Boot { get; } = SystemCalls.Boot();

    /// <inheritdoc/>
    public long FreeBytes => _history.FreeBytes;

    /// <inheritdoc/>
    public long SizeBytes => _space.SizeBytes;

    /// <inheritdoc/>
    public Action<DiskDone>? Completed { get; set; }

    /// <inheritdoc/>
    public IReadOnlyList<string> Files
    {
        get
        {
            string[] names = [.. Directory.EnumerateFiles(Folder).Select(static path => Path.GetFileName(path))];
            Array.Sort(names, StringComparer.Ordinal);
            return names;
        }
    }

    /// <inheritdoc/>
    IHistoryFolder IHistoryDisk.History => _history;

    /// <inheritdoc/>
    public IDiskFile Open(string name) => new OpenFile(name, OpenHandle(name, FileMode.Open)) { History = _history };

    /// <inheritdoc/>
    public IDiskFile OpenForValues(string name)
    {
        var handle = OpenHandle(name, FileMode.Open);
        SystemCalls.DisableReadAhead(handle);
        return new OpenFile(name, handle);
    }

    /// <inheritdoc/>
    public IDiskFile CreateScratch(string name)
    {
        try
        {
            var handle = OpenHandle(name, FileMode.Create);
            File.Delete(PathOf(name));
            SystemCalls.DisableReadAhead(handle);
            return new OpenFile(name, handle) { History = _history, Space = _space };
        }
        catch (UnauthorizedAccessException error)
        {
            throw new IOException(error.Message, error);
        }
    }

    /// <inheritdoc/>
    public void Submit(DiskRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        if (request is ReadFile read)
        {
            (read.Destination.Length < LongReadBytes ? _shortReads : _longReads).Submit(read);
            return;
        }
        if (request is SyncFile { File: OpenFile file })
            file.OnSyncSubmitted();
        bool isNow;
        lock (_requests)
        {
            ObjectDisposedException.ThrowIf(_closed, this);
            isNow = request is SyncFile { MayBlock: true }
                && !_isBusy
                && _requests.Count == 0
                && Volatile.Read(ref _lastSyncTicks) <= QuickSync.Ticks;
            if (!isNow)
                _requests.Enqueue(request);
        }
        // The thread has nothing to do, and only the owner could change that.
        if (isNow)
            Complete(request);
        else
            _doorbell.Ring();
    }

    /// <inheritdoc/>
    public void Close()
    {
        lock (_requests)
            _closed = true;
        _shortReads.Close();
        _longReads.Close();
        _doorbell.Ring();
    }

    /// <summary>Carries out what was submitted, gives the folder back, and waits until that is done.</summary>
    public void Dispose()
    {
        Close();
        // A completion may be what disposes; then the thread ends by itself.
        if (Thread.CurrentThread != _thread)
            _thread.Join();
    }

    /// <summary>Reads the identity of a folder of this group, or gives it one at its first start.</summary>
    /// <param name="fresh">The replica id for a new folder; random.</param>
    /// <param name="group">The node's group.</param>
    /// <exception cref="DataFolderException">The identity is unusable, or names another group.</exception>
    public FolderIdentity Identify(ReplicaId fresh, string group = SlotMap.DefaultGroup)
    {
        RemovalMark.ThrowIfIn(Folder);
        var identity = FolderIdentity.ReadOrCreate(this, fresh, group);
        identity.ThrowIfNotOf(group, Folder);
        return Mend(identity);
    }

    private FolderIdentity Mend(FolderIdentity identity)
    {
        IdentityWarning = identity.Mend(this) ?? IdentityWarning;
        return identity;
    }

    /// <summary>
    /// Writes a small file so that it is there wholly or not at all. Takes its time on the caller's thread: for the
    /// start.
    /// </summary>
    internal void WriteAtomically(string name, ReadOnlySpan<byte> bytes)
    {
        try
        {
            Replace(name, bytes);
        }
        catch (IOException error) when (HistoryFolder.IsDiskFull(error))
        {
            _history.MakeRoom();
            Replace(name, bytes);
        }
    }

    private void Replace(string name, ReadOnlySpan<byte> bytes)
    {
        var temporary = name + LogFormat.Unfinished;
        using (var handle = OpenHandle(temporary, FileMode.Create))
        {
            RandomAccess.Write(handle, bytes, 0);
            FileSync.SyncFile(handle, temporary);
        }
        File.Move(PathOf(temporary), PathOf(name), overwrite: true);
        FileSync.SyncFolder(_folderHandle, Folder);
    }

    /// <summary>As <see cref="WriteAtomically"/>, but on the disk's thread, and a failure is ignored.</summary>
    internal void WriteHint(string name, byte[] bytes)
    {
        lock (_requests)
        {
            if (_requests.OfType<Hint>().FirstOrDefault(hint => hint.Name == name) is { } queued)
                queued.Bytes = bytes;
            else if (!_closed)
                _requests.Enqueue(new Hint(name) { Bytes = bytes });
        }
        _doorbell.Ring();
    }

    /// <inheritdoc cref="CopyMark.IsCopy"/>
    internal bool IsCopy() => WasUsed && CopyMark.IsCopy(_lock, Folder);

    /// <inheritdoc cref="CopyMark.Renew"/>
    internal void MarkAsOriginal() => CopyMark.Renew(_lock);

    internal string PathOf(string name) => Path.Combine(Folder, name);

    private SafeFileHandle OpenHandle(string name, FileMode mode, long preallocatedBytes = 0) =>
        PrivateFiles.OpenHandle(PathOf(name), mode, FileShare.ReadWrite | FileShare.Delete, preallocatedBytes);

    private void Run()
    {
        while (Take() is { } request)
            Complete(request);
        _doorbell.Dispose();
        _folderHandle?.Dispose();
        _lock.Dispose();
    }

    private void Complete(DiskRequest request)
    {
        IDiskFile? file = null;
        Exception? failure = null;
        try
        {
            file = CarryOutWithRoom(request);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ObjectDisposedException)
        {
            failure = error;
        }
        // Before the owner hears of the change, and never on its thread.
        if (Thread.CurrentThread == _thread)
            _space.Settle();
        if (request is not Hint)
            Completed?.Invoke(new DiskDone(request, file, failure));
    }

    private DiskRequest? Take()
    {
        while (true)
        {
            lock (_requests)
            {
                _isBusy = _requests.TryDequeue(out var request);
                if (_isBusy || _closed)
                    return request;
            }
            _doorbell.Wait();
        }
    }
}
