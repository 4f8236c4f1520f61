using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Entries;

// A node has two ceilings. It was *given* the one of the largest size that its disk has had, and other files have
// *left* it the one of the present size. The group's ceiling is the lower of:
//
// * the lowest given ceiling. A node whose disk was already too small for the data when it began to serve has none;
// * the ceiling that is left to a majority of the voters.
//
// So other files on a minority of the disks restrict nobody. Once the data has outgrown what they have left, that node
// has lost its room. It reports a fault of its disk, so it does not lead and is not ready, and it goes on logging.

/// <summary>What the owner of a replica has measured on its disk.</summary>
/// <param name="SizeBytes">The free space and the node's own files; 0 if that is unknown.</param>
public readonly record struct DiskSpace(long SizeBytes)
{
    /// <summary>True while the next snapshot does not fit.</summary>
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

/// <summary>Keeps the data of a group within its disks, also beside a memory limit.</summary>
public sealed class DiskCeiling
{
    /// <summary>Two small segments, and the writes in flight.</summary>
    public const long SpareBytes = 4 << 20;

    /// <summary>The last snapshot, the log and the next snapshot.</summary>
    private const int PartsAlone = 3;

    /// <summary>One more for the copy that a node makes of its own writes when it returns to its peers.</summary>
    private const int PartsWithPeers = PartsAlone + 1;

    /// <summary>
    /// Writes are checked from this part below the ceiling on. Tombstones may exceed it by as much, and so may the data
    /// before a node has lost its room.
    /// </summary>
    private const int MarginPart = 8;

    private readonly ReplicaContext _context;
    private readonly SnapshotSize _size;
    private bool _hasPeers;

    internal DiskCeiling(ReplicaContext context, Keyspace keyspace) =>
        (_context, _size) = (context, new(context, keyspace));

    /// <summary>The last measurement of this replica's disk.</summary>
    public DiskSpace Own { get; private set; }

    /// <summary>The ceiling that other files have left this replica; 0 if unknown.</summary>
    public long OwnBytes => Of(Own.SizeBytes, _hasPeers);

    /// <summary>The ceiling of the group as of the last tick; 0 for none.</summary>
    public long Bytes => Lowest.Bytes;

    /// <summary>The size of the data that the ceiling applies to: a snapshot without its tombstones.</summary>
    public long DataBytes => _size.Measure().Live;

    /// <summary>About how large a snapshot would be now.</summary>
    public long SnapshotBytes => _size.Measure().All;

    /// <summary>True while the group has more data than this replica's disk has room for, and a majority has.</summary>
    public bool HasLostRoom { get; private set; }

    internal Bound Lowest { get; private set; } = new(BoundKind.Disk, 0, "");

    /// <summary>The ceiling by which this replica binds its group; 0 for none.</summary>
    internal long GivenBytes { get; private set; }

    /// <inheritdoc cref="HealthVerdict.DiskLeftBytes"/>
    internal long LeftBytes => OwnBytes > 0 ? OwnBytes : long.MaxValue;

    /// <summary>The most data that this replica can load and still take a snapshot of; 0 if unknown.</summary>
    internal long LoadBytes => OwnBytes * (_hasPeers ? PartsWithPeers : PartsAlone) / 2;

    /// <inheritdoc cref="SnapshotSize.CorrectedBytes"/>
    internal long CorrectedBytes => _size.CorrectedBytes;

    /// <summary>False if no write had to be checked at the last measurement.</summary>
    internal bool IsNear { get; private set; }

    internal bool IsExceeded => Bytes > 0 && DataBytes > Bytes;

    /// <summary>True while the tombstones take their whole margin, so writes wait until they are collected.</summary>
    internal bool AwaitsCollection => MarginShare > 1;

    /// <summary>True if the tombstones take half of their margin.</summary>
    internal bool IsFilledByTombstones => IsNear && MarginShare > 0.5;

    // The share of the margin that the tombstones take.
    private double MarginShare
    {
        get
        {
            if (Bytes == 0)
                return 0;
            var (allBytes, liveBytes) = _size.Measure();
            var levelBytes = Math.Max(liveBytes, Bytes);
            return (double)(allBytes - levelBytes) * MarginPart / levelBytes;
        }
    }

    /// <summary>The data that a disk of some size has room for; 0 for an unknown size.</summary>
    public static long Of(long sizeBytes, bool hasPeers) =>
        (sizeBytes - Math.Min(SpareBytes, sizeBytes / 2)) / (hasPeers ? PartsWithPeers : PartsAlone);

    internal void Observe(DiskSpace own)
    {
        Own = own;
        IsNear = own.AwaitsSnapshot || own.Refusal is not null
            || (Bytes > 0 && SnapshotBytes > Bytes - (Bytes / MarginPart));
    }

    internal void Tick(List<PeerRoom> peers, HealthTracker health, long largestSizeBytes, bool hasPeers)
    {
        _hasPeers = hasPeers;
        if (Bytes > 0)
            _size.Tick();
        GivenBytes = Binding(Of(largestSizeBytes, hasPeers));
        Lowest = OwnBound(GivenBytes);
        foreach (var peer in peers)
            Lowest = Lowest.Min(peer.ToBound(BoundKind.Disk, peer.Room.DiskBytes));
        Lowest = Lowest.Min(LeftToMajority(health));
        HasLostRoom = LacksRoom();
        Observe(Own);
    }

    private Bound OwnBound(long bytes) => new(BoundKind.Disk, bytes, _context.Identity.Name);

    // One large write may take the data far above a ceiling that the group keeps to, which must not lift that ceiling.
    private long Binding(long givenBytes)
    {
        if (DataBytes <= givenBytes + (givenBytes / MarginPart))
            return givenBytes;
        var isKnownToPeers = _context.Stage.IsServing;
        var hasFallen = givenBytes < GivenBytes;
        return isKnownToPeers && !hasFallen ? GivenBytes : 0;
    }

    // Without reports from a majority, this replica can speak only for itself.
    private Bound LeftToMajority(HealthTracker health)
    {
        var rooms = new List<Bound>();
        if (health.Votes(_context.Identity.Incarnation))
            rooms.Add(OwnBound(LeftBytes));
        var majority = rooms.Count + health.Needed;
        foreach (var peer in health.All)
        {
            if (peer.CurrentVerdict is { DiskLeftBytes: > 0 and var bytes } && health.Votes(peer.Node))
                rooms.Add(new(BoundKind.Disk, bytes, peer.Name));
        }
        var room = rooms.OrderByDescending(static room => room.Bytes).ElementAtOrDefault(majority - 1);
        return room is { Bytes: long.MaxValue } ? OwnBound(0) : room ?? OwnBound(OwnBytes);
    }

    // The group's ceiling is at most what a majority has left, so this is never true of a majority.
    private bool LacksRoom()
    {
        if (OwnBytes == 0)
            return false;
        var neededBytes = Bytes > 0 ? Math.Min(DataBytes, Bytes) : DataBytes;
        // It comes back only at half of the margin, so that the state does not change with every write.
        var marginBytes = OwnBytes / MarginPart / (HasLostRoom ? 2 : 1);
        return neededBytes > OwnBytes + marginBytes;
    }
}
