using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Entries;

/// <summary>
/// Keeps the data of a group without a memory limit within its smallest machine. Replicated writes are always applied,
/// so each replica reports its own ceiling, and all refuse their clients' writes at the lowest. Nothing is evicted.
/// Replicas differ in their cold values, so a reported ceiling includes those.
/// </summary>
internal sealed class MemoryCeiling(
    ReplicaContext context,
    Keyspace keyspace,
    TombstoneBudget tombstones,
    CoolableMemory coolable,
    DerivedMemory derived)
{
    /// <summary>Holes in slabs, and the tombstones of deletions, may exceed the capacity by this part of it.</summary>
    private const int SlackPart = 16;

    /// <summary>A value has no parts, so a peer loads it whole: in a message, for its page, and for its log.</summary>
    private const int CopiesOfValue = 3;

    /// <summary>Those copies may take so much of the clients' reserve, as a part of the ceiling.</summary>
    private const int ReservePart = 8;

    // As of the last tick, and without room for copies.
    private Bound _lowest = new(BoundKind.Memory, context.Settings.CapacityBytes, context.Identity.Name);

    /// <summary>The lowest ceiling of the group, even if a limit replaces it.</summary>
    public Bound Lowest => _lowest with
    {
        Bytes = LowestBytes,
        LongValueBytes = CopyBytes > 0 ? LongestBytes : 0,
        IsFilledByTombstones = tombstones.AreMostOfData,
    };

    /// <summary>The size of <see cref="Lowest"/>, which every write reads; 0 for none.</summary>
    /// <remarks>Other limits derive from it, so copies do not lower it below the longest value.</remarks>
    public long LowestBytes => Math.Max(_lowest.Bytes - CopyBytes, Math.Min(_lowest.Bytes, LongestBytes));

    /// <summary>The size that the keyspace may reach; 0 for none. A limit replaces it.</summary>
    public long Bytes => context.Settings.MemoryLimitBytes == 0 ? LowestBytes : 0;

    /// <summary>This replica's figures for its peers.</summary>
    public HealthVerdict Reported { get; private set; }

    public bool IsExceeded => Bytes is > 0 and var bytes && keyspace.MemoryBytes > bytes
        && keyspace.MemoryBytes > bytes + tombstones.MostExemptBytes;

    /// <summary>True if the ceiling is exceeded only because of this replica's holes, which compaction frees.</summary>
    public bool IsExceededByHoles =>
        IsExceeded && _lowest.Node == context.Identity.Name && keyspace.MemoryBytes + CopyBytes <= CompactedBytes;

    private long LongestBytes => keyspace.Arena.LargestBytes;

    // The room that a restart or a peer's load needs for the longest value. A document can grow much within a tick.
    private long CopyBytes => Math.Max(0, (CopiesOfValue * LongestBytes) - (_lowest.Bytes / ReservePart));

    private long CompactedBytes => context.Settings.CapacityBytes - derived.Bytes;

    public void Tick(List<PeerRoom> peers)
    {
        var (own, cold) = (OwnBytes(), keyspace.ColdBytes);
        Reported = new()
        {
            // As if further data were as cold as the present. That is exact when the memory is full.
            CeilingBytes = own + (long)((double)cold * own / keyspace.MemoryBytes),
            HotCeilingBytes = keyspace.Cold.HasColdValues ? Math.Max(0, own - context.Settings.ValuesInMemoryBytes) : 0,
            HoleBytes = Math.Max(0, CompactedBytes - own),
        };
        _lowest = new(BoundKind.Memory, own, context.Identity.Name);
        foreach (var peer in peers)
            _lowest = _lowest.Min(peer.ToBound(BoundKind.Memory, RoomOf(peer, cold)));
    }

    // The size of this keyspace up to which a peer has room for it. Its estimate for all data is too low until it has
    // the cold values too, and too high if hot data arrives while it is away. The bound for the hot data always holds.
    private long RoomOf(PeerRoom peer, long coldBytes)
    {
        var room = peer.Room;
        if (room.MemoryBytes == 0)
            return 0;
        var byAllData = Math.Max(1, room.MemoryBytes - coldBytes);
        if (room.HotMemoryBytes == 0)
            return byAllData;
        var byHotData = room.HotMemoryBytes + coolable.Bytes;
        return peer.IsAway ? byHotData : Math.Max(byAllData, byHotData);
    }

    private long OwnBytes()
    {
        var capacity = context.Settings.CapacityBytes;
        if (capacity == 0)
            return 0;
        var ceiling = CompactedBytes;
        // Holes count only once they take the slack, because writes usually fill them.
        var withHoles = ceiling + (capacity / SlackPart) - (keyspace.Memory.Reserved - keyspace.Memory.Used);
        return Math.Max(1, keyspace.MemoryBytes > withHoles ? Math.Min(ceiling, withHoles) : ceiling);
    }
}
