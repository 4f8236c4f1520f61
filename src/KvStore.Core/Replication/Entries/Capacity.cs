using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Entries;

// Every replica applies all writes of its group, so the data must fit the smallest node. Three things bound it:
//
// * kv.limits.memory, at which the eviction policy applies.
// * Without that limit, the smallest memory (MemoryCeiling). Nothing is evicted for it.
// * The smallest disk (DiskCeiling), at which the policy applies too.
//
// The replicas tell each other their room in their reach reports. A peer's room is remembered until that peer is
// forgotten, also across a restart (Rooms), so a small node can always return.
//
// A ceiling can also fall below the data: another file grows, a smaller node joins, or an upgrade introduces it. That
// is a fault, and no reason to delete anything. A replica evicts only what its own writes have added (EvictionLevel).
// Only an operator who lowers the limit has keys evicted without a write.

/// <summary>The bounds of the group's data. Errors, INFO, metrics and the doctor show the tightest.</summary>
public sealed class Capacity
{
    private readonly ReplicaContext _context;
    private readonly Contents _contents;

    internal Capacity(ReplicaContext context, Contents contents)
    {
        (_context, _contents) = (context, contents);
        Derived = new(context);
        Rooms = new(context);
        Memory = new(context, contents.Keyspace, contents.TombstoneBudget, contents.Coolable, Derived);
        Disk = new(context, contents.Keyspace);
    }

    /// <inheritdoc cref="DiskCeiling"/>
    public DiskCeiling Disk { get; }

    /// <summary>The bound that refuses writes, or else the one that the data is nearest to.</summary>
    /// <remarks>A cache is always at its limit, which must not hide another bound that is near.</remarks>
    public Bound Tightest =>
        All.MaxBy(static bound => (bound.IsFull, bound.IsNear && !bound.IsCacheLimit, bound.Share)) ?? Bound.None;

    /// <summary>The bound of the memory; its size is 0 while a limit replaces it.</summary>
    public Bound OfMemory => Memory.Lowest with
    {
        Bytes = Memory.Bytes,
        UsedBytes = Math.Max(0, Keyspace.MemoryBytes - _contents.TombstoneBudget.MostExemptBytes),
    };

    /// <summary>The bound of the disks.</summary>
    public Bound OfDisk => Disk.Lowest with { UsedBytes = Disk.DataBytes, Evicts = MayEvict };

    /// <summary>The memory limit, or the ceiling without one; 0 for neither.</summary>
    public long EffectiveLimitBytes => LimitBytes > 0 ? LimitBytes : Memory.LowestBytes;

    /// <summary>The indexes, which share the memory and the limit with the keyspace.</summary>
    internal DerivedMemory Derived { get; }

    internal MemoryCeiling Memory { get; }

    internal Rooms Rooms { get; }

    private Keyspace Keyspace => _contents.Keyspace;

    private long LimitBytes => _context.Settings.MemoryLimitBytes;

    private IEnumerable<Bound> All => ((Bound[])[OfLimit, OfMemory, OfDisk]).Where(static bound => bound.Bytes > 0);

    private Bound OfLimit
    {
        get
        {
            var tombstones = _contents.TombstoneBudget;
            var exemptBytes = Math.Max(tombstones.LeastExemptBytes, tombstones.MostExemptBytes);
            return new(BoundKind.Limit, LimitBytes, _context.Identity.Name)
            {
                UsedBytes = Math.Max(0, Keyspace.MemoryBytes - exemptBytes) + Derived.LeastBytes,
                Evicts = MayEvict,
                IsFilledByTombstones = tombstones.AreMostOfData,
            };
        }
    }

    private bool MayEvict => _context.Settings.Eviction.Order() is not null
        && Keyspace.MayHaveEvictable(_contents.Owned, _context.Settings.Eviction.IsVolatile());

    /// <summary>Exchanges the rooms with the group.</summary>
    internal void Tick(HealthTracker health, ReplicaRegistry registry)
    {
        var peers = Rooms.Update(health, registry);
        Memory.Tick(peers);
        Derived.FirmLimitBytes =
            LimitBytes > 0 && !MayEvict ? LimitBytes + _contents.TombstoneBudget.MostExemptBytes : 0;
        Disk.Tick(peers, health, Rooms.NoteOwnDisk(Disk.Own), hasPeers: registry.Entries.Count > 1);
        Rooms.LogChange();
        health.Room = Memory.Reported with { DiskCeilingBytes = Disk.GivenBytes, DiskLeftBytes = Disk.LeftBytes };
    }
}
