using System.Text;
using KvStore.Core;
using KvStore.Core.Log;
using KvStore.Node.Disk;

namespace KvStore.Node.Tests.Disk;

/// <summary>A real data folder whose syncs fail, or take long, when the test says so.</summary>
internal sealed class FaultyDisk(string folder) : IDisk
{
    private readonly FileDisk _disk = new(folder);
    private readonly TaskCompletionSource _syncFailed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly TaskCompletionSource _syncHeld = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<DiskDone> _held = [];

    // Set by the test, read by the disk's thread.
    private volatile string? _failingKey;
    private volatile bool _holdsSyncs;
    private volatile string? _firstHeldText;
    private volatile string? _lastKey;
    private int _syncsOfKey;
    private readonly ManualResetEventSlim _answers = new(initialState: true);

    public ReplicaId Replica => _disk.Identify(fresh: new(0x7777)).Replica;

    /// <summary>Completes when the store was told of the first sync that failed.</summary>
    public Task SyncFailed => _syncFailed.Task;

    public IReadOnlyList<string> Files => _disk.Files;

    public ulong Boot => _disk.Boot;

    public long FreeBytes => _disk.FreeBytes;

    public Action<DiskDone>? Completed
    {
        get;
        set
        {
            field = value;
            _disk.Completed = OnDone;
        }
    }

    /// <summary>Completes with the first sync that is held back.</summary>
    public Task SyncHeld => _syncHeld.Task;

    /// <summary>
    /// From now on no sync is said to be done, and no publication, which is one too: a device that takes its time.
    /// </summary>
    public void HoldSyncs() => _holdsSyncs = true;

    /// <summary>Holds syncs once the text is in the log. Before that, its write may need a sync to start.</summary>
    public void HoldSyncsFrom(string text) => _firstHeldText = text;

    /// <summary>Says that what was held back is done.</summary>
    public void ReleaseSyncs()
    {
        lock (_held)
        {
            (_holdsSyncs, _firstHeldText, _lastKey) = (false, null, null);
            foreach (var done in _held)
                Completed!(done);
            _held.Clear();
        }
    }

    /// <summary>
    /// From now on the disk's thread is stuck in the request that it carries out: a device that does not answer.
    /// </summary>
    public void Stick() => _answers.Reset();

    /// <summary>The device answers again.</summary>
    public void Unstick() => _answers.Set();

    /// <summary>
    /// Once the key is in the log every sync fails, though the bytes are in the file: what a device does that could not
    /// keep them. Not before, since a node also syncs of its own accord.
    /// </summary>
    public void FailSyncsFrom(string key) => _failingKey = key;

    public IDiskFile Open(string name) => _disk.Open(name);

    /// <summary>Holds every sync after the first that covers a key.</summary>
    public void HoldSyncsAfterThatOf(string key) => _lastKey = key;

    public void Submit(DiskRequest request)
    {
        if (_lastKey is { } key && request is SyncFile sync && Has(sync.File, key) && ++_syncsOfKey == 2)
            HoldSyncs();
        _disk.Submit(request);
    }

    public void Close() => _disk.Close();

    public void Dispose()
    {
        _disk.Dispose();
        _answers.Dispose();
    }

    private void OnDone(DiskDone done)
    {
        _answers.Wait();
        if (_failingKey is { } key && done.Request is SyncFile sync && (SyncFailed.IsCompleted || Has(sync.File, key)))
        {
            Completed!(done with { Error = new IOException("fdatasync failed: Input/output error") });
            _syncFailed.TrySetResult();
            return;
        }
        lock (_held)
        {
            if (_firstHeldText is { } text && done.Request is SyncFile synced && Has(synced.File, text))
                HoldSyncs();
            if (_holdsSyncs && done.Request is (SyncFile or PublishFile))
            {
                _held.Add(done);
                _syncHeld.TrySetResult();
                return;
            }
        }
        Completed!(done);
    }

    // The logs of these tests are short.
    private static bool Has(IDiskFile file, string key)
    {
        var bytes = new byte[1 << 16];
        var count = file.Read(0, bytes);
        return Encoding.Latin1.GetString(bytes, 0, count).Contains(key, StringComparison.Ordinal);
    }
}
