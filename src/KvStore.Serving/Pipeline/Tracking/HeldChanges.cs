using KvStore.Core.Memory;
using KvStore.Core.Versioning;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Pipeline.Tracking;

/// <summary>
/// The changes of a connection's tracked keys that arrive while the leader runs its write. Its own come before the
/// reply, and look like any other. So their invalidations wait for that reply, which also identifies them for NOLOOP.
/// </summary>
/// <param name="only">The keys of a blocking command, which must not delay the others; null for all keys.</param>
internal sealed class HeldChanges(HashSet<byte[]>? only)
{
    /// <summary>Further changes are not held, which at worst causes a needless or early invalidation.</summary>
    private const int MaxChanges = 4096;

    // A cache must not stay stale for long. A command that is still blocked after a whole tick has made no change.
    private const int MaxTicks = 10;
    private const int MaxBlockedTicks = 2;

    private readonly List<(byte[] Key, VersionRun Versions)> _changes = [];
    private int _ticks;

    /// <summary>True while the leader has the command in its queues.</summary>
    public bool IsBlocked { get; set; }

    /// <summary>True if the request reads keys. They stay tracked, since it may read them after writing them.</summary>
    public bool HasReads { get; set; }

    /// <summary>The versions that the request has written; null until the leader has reported some.</summary>
    public VersionRuns? Own { get; set; }

    public bool Covers(ReadOnlySpan<byte> key) => only?.GetAlternateLookup<ReadOnlySpan<byte>>().Contains(key) ?? true;

    /// <summary>Holds a change; false if it must be reported now.</summary>
    public bool TryAdd(ReadOnlySpan<byte> key, VersionStamp version)
    {
        if (_changes is [.., var last] && key.SequenceEqual(last.Key) && last.Versions.With(version) is { } longer)
            _changes[^1] = (last.Key, longer);
        else if (Covers(key) && _changes.Count < MaxChanges)
            _changes.Add((key.ToArray(), new(version)));
        else
            return false;
        return true;
    }

    /// <summary>Counts a tick; true if the changes have waited long enough.</summary>
    public bool Tick() => _changes.Count > 0 && ++_ticks >= (IsBlocked ? MaxBlockedTicks : MaxTicks);

    /// <summary>Takes out the keys, each with whether the request has made all of its changes.</summary>
    public Dictionary<byte[], bool> Take()
    {
        var keys = new Dictionary<byte[], bool>(BytesComparer.Instance);
        foreach (var (key, versions) in _changes)
            keys[key] = keys.GetValueOrDefault(key, true) && Own?.Contains(versions) == true;
        _changes.Clear();
        _ticks = 0;
        return keys;
    }
}
