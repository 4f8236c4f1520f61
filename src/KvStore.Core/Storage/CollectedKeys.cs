using System.Runtime.InteropServices;
using KvStore.Core.Slots;

namespace KvStore.Core.Storage;

/// <summary>
/// The keys whose tombstones were collected most recently, so that a restore still notices a deletion that followed its
/// mark. It is a bounded log of key hashes in memory, and delays no collection. Every replica keeps one, because any
/// may become the leader during a restore.
/// </summary>
/// <remarks>
/// Invariant: a tombstone that this replica lacks is in the log, or its clock is at or below the horizon of its range.
/// </remarks>
public sealed class CollectedKeys
{
    /// <summary>A lookup probes each segment, and the oldest segment is dropped whole.</summary>
    private const int SegmentKeys = 16_384;

    /// <summary>The size of a dictionary with that many keys, rounded up.</summary>
    private const int SegmentBytes = 512 * 1024;

    /// <summary>4 MiB, which every node spends once enough keys have been deleted.</summary>
    private const int UsualSegments = 8;

    /// <summary>128 MiB, for four million keys. Any user may ask for a mark.</summary>
    private const int MaxSegments = 256;

    /// <summary>A restore checks its whole file between the mark and the first key, and may be killed.</summary>
    private const long ExtensionMs = 60 * 60 * 1000;

    private readonly List<Segment> _segments = [];
    private readonly ulong[] _horizons = new ulong[RangeSet.Ranges];
    private readonly ulong _seed;
    private int _allowedSegments = UsualSegments;
    private long _extendedUntilMs;

    internal CollectedKeys(ulong hashSeed) => _seed = hashSeed;

    /// <summary>The highest horizon of any range.</summary>
    internal ulong Horizon => _horizons.Max();

    /// <summary>About the memory that the log takes.</summary>
    internal long Bytes => (long)_segments.Count * SegmentBytes;

    /// <summary>Whether the log has every collected tombstone of a storage key that is above a clock.</summary>
    public bool IsCompleteSince(ReadOnlySpan<byte> key, ulong clock) =>
        _horizons[Slot.Of(key) / RangeSet.SlotsPerRange] <= clock;

    /// <summary>Whether the log has a tombstone of a storage key, or of one of its members, above a clock.</summary>
    public bool HasAnySince(ReadOnlySpan<byte> key, ulong clock)
    {
        var hash = StorageKey.Hash(key, _seed);
        foreach (var segment in _segments)
        {
            if (segment.NewestClock > clock && segment.Clocks.GetValueOrDefault(hash) > clock)
                return true;
        }
        return false;
    }

    /// <summary>Lets the log grow for the next hour, because a restore is running.</summary>
    /// <param name="limitBytes">The memory that the node can spare.</param>
    /// <param name="elapsedMs">The replica's monotonic time.</param>
    public void Extend(long limitBytes, long elapsedMs)
    {
        _allowedSegments = (int)Math.Clamp(limitBytes / SegmentBytes, UsualSegments, MaxSegments);
        _extendedUntilMs = elapsedMs + ExtensionMs;
    }

    /// <summary>Shrinks the log to its usual size once no restore has used it for an hour.</summary>
    internal void Tick(long elapsedMs)
    {
        if (elapsedMs < _extendedUntilMs)
            return;
        _allowedSegments = UsualSegments;
        while (_segments.Count > UsualSegments)
            DropOldest();
    }

    /// <summary>Records that a tombstone of a key was collected.</summary>
    internal void Add(ulong keyHash, ulong clock)
    {
        if (_segments.Count == 0 || _segments[^1].Clocks.Count == SegmentKeys)
            _segments.Add(_segments.Count < _allowedSegments ? NewSegment() : DropOldest());
        var segment = _segments[^1];
        ref var newest = ref CollectionsMarshal.GetValueRefOrAddDefault(segment.Clocks, keyHash, out _);
        newest = Math.Max(newest, clock);
        segment.NewestClock = Math.Max(segment.NewestClock, clock);
    }

    /// <summary>Records that deletions up to a clock may have left no trace on this replica.</summary>
    internal void RaiseHorizon(RangeSet ranges, ulong clock)
    {
        for (var range = 0; range < _horizons.Length; range++)
        {
            if (ranges.Contains(range))
                _horizons[range] = Math.Max(_horizons[range], clock);
        }
    }

    // Only the first one grows by doubling, so that a store with few deletions stays small.
    private Segment NewSegment() => new(_segments.Count == 0 ? 0 : SegmentKeys);

    // Returns it empty, for reuse.
    private Segment DropOldest()
    {
        var oldest = _segments[0];
        _segments.RemoveAt(0);
        RaiseHorizon(RangeSet.All, oldest.NewestClock);
        oldest.Clocks.Clear();
        oldest.NewestClock = 0;
        return oldest;
    }

    private sealed class Segment(int capacity)
    {
        /// <summary>The clock of the newest tombstone for each key's hash.</summary>
        public Dictionary<ulong, ulong> Clocks { get; } = new(capacity);

        public ulong NewestClock { get; set; }
    }
}
