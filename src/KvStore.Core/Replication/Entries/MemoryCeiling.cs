using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Entries;

/// <summary>
/// Keeps the data of a group without a memory limit within its smallest machine. Replicated writes are always applied,
/// so each replica reports its own ceiling, and all refuse their clients' writes at the lowest. Nothing is evicted.
/// Replicas differ in their cold values, so a reported ceiling includes those.
/// </summary>
internal sealed class MemoryCeiling(
    ReplicaContext context, Keyspace keyspace, TombstoneBudget tombstones, CoolableMemory coolable)
{
    /// <summary>Holes in slabs, and the tombstones of deletions, may exceed the capacity by this part of it.</summary>
    private const int SlackPart = 16;

    /// <summary>The lowest ceiling of the group, even if a limit replaces it; 0 for none.</summary>
    public long LowestBytes { get; private set; } = context.Settings.CapacityBytes;

    /// <summary>The indexes, which share the capacity and the limit with the keyspace.</summary>
    public DerivedMemory Derived { get; } = new(context);

    /// <summary>The ceiling that the disks set.</summary>
    public DiskCeiling Disk { get; } = new(context, keyspace);

    /// <summary>The size that the keyspace may reach, as of the last tick; 0 for none. A limit replaces it.</summary>
    public long Bytes => context.Settings.MemoryLimitBytes == 0 ? LowestBytes : 0;

    /// <summary>The name of the node with the lowest ceiling.</summary>
    public string Node { get; private set; } = "";

    /// <summary>The memory limit, or the ceiling without one; 0 for neither.</summary>
    public long EffectiveLimitBytes => context.Settings.MemoryLimitBytes is > 0 and var limit ? limit : LowestBytes;

    public bool IsExceeded => Bytes is > 0 and var bytes && keyspace.MemoryBytes > bytes
        && keyspace.MemoryBytes > bytes + tombstones.MostExemptBytes;

    /// <summary>True if the ceiling is exceeded only because of this replica's holes, which compaction frees.</summary>
    public bool IsExceededByHoles => IsExceeded && Node == context.Identity.Name
        && keyspace.MemoryBytes <= context.Settings.CapacityBytes - Derived.Bytes;

    /// <summary>Exchanges ceilings with the group.</summary>
    public void Tick(HealthTracker health)
    {
        var (own, cold) = (OwnBytes(), keyspace.ColdBytes);
        // As if further data were as cold as the present. That is exact when the memory is full.
        health.CeilingBytes = own + (long)((double)cold * own / keyspace.MemoryBytes);
        health.HotCeilingBytes =
            keyspace.Cold.HasColdValues ? Math.Max(0, own - context.Settings.ValuesInMemoryBytes) : 0;
        var peer = LowestOf(health, verdict => RoomOf(verdict, cold));
        var isPeerLower = peer.Bytes > 0 && (own == 0 || peer.Bytes < own);
        (LowestBytes, Node) = isPeerLower ? peer : (own, context.Identity.Name);
        health.DiskCeilingBytes = Disk.ReportedBytes;
        Disk.Tick(LowestOf(health, static verdict => verdict.DiskCeilingBytes));
    }

    // The size of this keyspace up to which a peer has room for it. Either bound is safe. The estimate for all data
    // is too low until the peer has the cold values too; the bound for the hot data does not depend on them.
    private long RoomOf(HealthVerdict verdict, long coldBytes)
    {
        if (verdict.CeilingBytes == 0)
            return 0;
        var byHotData = verdict.HotCeilingBytes > 0 ? verdict.HotCeilingBytes + coolable.Bytes : 0;
        return Math.Max(1, Math.Max(verdict.CeilingBytes - coldBytes, byHotData));
    }

    // An absent peer does not restrict a majority. But what a minority writes, the majority must apply later.
    private (long Bytes, string Node) LowestOf(HealthTracker health, Func<HealthVerdict, long> ceilingOf)
    {
        var lowest = (Bytes: 0L, Node: "");
        var isCutOff = health.Own == HealthState.Absent && context.ActiveProtocol >= ProtocolVersion.SafeTogether;
        foreach (var peer in health.All)
        {
            var isCurrent = peer is { IsPresent: true, Trips.Last.Verdict: not null };
            if (peer is not { IsInGroup: true, LastVerdict: { } verdict } || !(isCurrent || isCutOff))
                continue;
            if (ceilingOf(verdict) is > 0 and var bytes && (lowest.Bytes == 0 || bytes < lowest.Bytes))
                lowest = (bytes, peer.Name);
        }
        return lowest;
    }

    private long OwnBytes()
    {
        var capacity = context.Settings.CapacityBytes;
        if (capacity == 0)
            return 0;
        var ceiling = capacity - Derived.Bytes;
        // Holes count only once they take the slack, because writes usually fill them.
        var withHoles = ceiling + (capacity / SlackPart) - (keyspace.Memory.Reserved - keyspace.Memory.Used);
        return Math.Max(1, keyspace.MemoryBytes > withHoles ? Math.Min(ceiling, withHoles) : ceiling);
    }
}
