using KvStore.Core.Replication.Writes;

namespace KvStore.Search.Live;

/// <summary>
/// The scans that find the existing keys of new indexes. Indexes that wait at the same time share one, so a restart
/// passes each key once. Used on the store's turn.
/// </summary>
internal sealed class KeyScans(ReplicaData data)
{
    /// <summary>Several run at once, so that a small index need not wait for the build of a large one.</summary>
    private const int MaxRunning = 4;

    private readonly List<KeyScan> _scans = [];

    public bool HasWork => _scans.Count > 0 && _scans.Exists(MayStep);

    /// <summary>A scan that has not begun.</summary>
    public KeyScan Next()
    {
        _scans.RemoveAll(static scan => scan.HasEnded);
        if (_scans is not [.., { HasBegun: false }])
            _scans.Add(new(data));
        return _scans[^1];
    }

    public void Step()
    {
        _scans.ForEach(Step);
        _scans.RemoveAll(static scan => scan.HasEnded);
    }

    /// <summary>A transaction must not call it, since the keys that it deleted may return.</summary>
    public void Step(KeyScan scan)
    {
        if (MayStep(scan))
            scan.Step();
    }

    private bool MayStep(KeyScan scan) => scan.NeedsStep
        && (scan.HasBegun || _scans.Count(static other => other is { HasBegun: true, HasEnded: false }) < MaxRunning);
}
