using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Entries;

/// <summary>What the owner of a replica has measured on its disk.</summary>
/// <param name="CeilingBytes">The largest data whose snapshots fit; 0 if the disk's size is unknown.</param>
public readonly record struct DiskSpace(long CeilingBytes)
{
    /// <summary>True if no snapshot fits, even at the ceiling. That is a fault, and restricts no peer.</summary>
    public bool IsTooFull { get; init; }

    /// <summary>True while writes that add data should wait for a snapshot to make room.</summary>
    public bool AwaitsSnapshot { get; init; }

    /// <summary>True while the log has reached the space of the next snapshot, and one is making room.</summary>
    public bool HoldsWriters { get; init; }

    /// <summary>The error for writes that add data if no snapshot will make room; null otherwise.</summary>
    public string? Refusal { get; init; }

    /// <summary>The longest write that the log can take and still leave room for a snapshot; null if unknown.</summary>
    public long? WriteBytes { get; init; }
}

/// <summary>
/// Keeps the data of a group within its smallest disk. <see cref="MemoryCeiling"/> exchanges it with the peers. Unlike
/// that ceiling, it also holds beside a memory limit, and the eviction policy applies to it.
/// </summary>
public sealed class DiskCeiling
{
    /// <summary>Writes are checked from this part below the ceiling on. Tombstones may exceed it by as much.</summary>
    private const int MarginPart = 8;

    private readonly ReplicaContext _context;
    private readonly SnapshotSize _size;
    private (long Bytes, string Node) _lowestPeer = (0, "");

    internal DiskCeiling(ReplicaContext context, Keyspace keyspace) =>
        (_context, _size) = (context, new(context, keyspace));

    /// <summary>The last measurement of this replica's disk.</summary>
    public DiskSpace Own { get; private set; }

    /// <summary>The lowest ceiling of the group; 0 for none.</summary>
    public long Bytes { get; private set; }

    /// <summary>The name of the node with that ceiling.</summary>
    public string Node { get; private set; } = "";

    /// <summary>The size of the data that the ceiling applies to: a snapshot without its tombstones.</summary>
    public long DataBytes => _size.Measure().Live;

    /// <summary>About how large a snapshot would be now.</summary>
    public long SnapshotBytes => _size.Measure().All;

    /// <summary>False if no write had to be checked at the last measurement.</summary>
    internal bool IsNear { get; private set; }

    /// <summary>The ceiling that the peers must keep to; 0 for none.</summary>
    internal long ReportedBytes => Own.IsTooFull ? 0 : Own.CeilingBytes;

    internal bool IsExceeded => Bytes > 0 && DataBytes > Bytes;

    /// <summary>True while the tombstones take their whole margin, so writes wait until they are collected.</summary>
    internal bool AwaitsCollection => Bytes > 0 && SnapshotBytes > Bytes + (Bytes / MarginPart);

    /// <summary>True if the tombstones take half of their margin.</summary>
    internal bool IsFilledByTombstones => IsNear && Bytes > 0 && !Own.IsTooFull && _size.Measure() is var (all, live)
        && all - Math.Max(live, Bytes) > Bytes / MarginPart / 2;

    internal void Observe(DiskSpace own)
    {
        Own = own;
        var isOwnLowest = own.CeilingBytes > 0 && (_lowestPeer.Bytes == 0 || own.CeilingBytes <= _lowestPeer.Bytes);
        (Bytes, Node) = isOwnLowest ? (own.CeilingBytes, _context.Identity.Name) : _lowestPeer;
        IsNear = own.AwaitsSnapshot || own.Refusal is not null
            || (Bytes > 0 && SnapshotBytes > Bytes - (Bytes / MarginPart));
    }

    internal void Tick((long Bytes, string Node) lowestPeer)
    {
        _lowestPeer = lowestPeer;
        if (Bytes > 0)
            _size.Tick();
        Observe(Own);
    }
}
