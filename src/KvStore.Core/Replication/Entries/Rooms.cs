namespace KvStore.Core.Replication.Entries;

/// <summary>The room of a peer as it counts now.</summary>
/// <param name="Room">Its last report.</param>
/// <param name="IsAway">True if that is only remembered.</param>
internal readonly record struct PeerRoom(NodeRoom Room, bool IsAway)
{
    public Bound ToBound(BoundKind kind, long bytes) => new(kind, bytes, Room.Node) { IsAway = IsAway };
}

/// <summary>
/// Remembers the room of each peer until that peer is forgotten, and the largest size that this replica's disk has had.
/// Both are logged, so a restart changes no bound.
/// </summary>
internal sealed class Rooms(ReplicaContext context)
{
    /// <summary>The figures change all the time, and are logged once they differ by this part.</summary>
    private const int ChangedPart = 16;

    // By name, because a node keeps that when it discards its data. Bounded by the registry.
    private readonly SortedDictionary<string, NodeRoom> _peers = new(StringComparer.Ordinal);
    private long _ownDiskBytes;
    private RoomsItem _logged = new(0, []);

    /// <summary>The item for a snapshot; null without a log.</summary>
    public RoomsItem? Item => context.Settings.Durable ? new(_ownDiskBytes, [.. _peers.Values]) : null;

    public void Restore(RoomsItem item)
    {
        (_logged, _ownDiskBytes) = (item, item.OwnDiskBytes);
        _peers.Clear();
        foreach (var room in item.Peers)
            _peers[room.Node] = room;
        // The folder may be a copy of a peer's.
        _peers.Remove(context.Identity.Name);
    }

    /// <summary>Takes in the latest reports, and returns the room of each peer.</summary>
    public List<PeerRoom> Update(HealthTracker health, ReplicaRegistry registry)
    {
        var rooms = new List<PeerRoom>();
        foreach (var peer in health.All)
        {
            if (peer.CurrentVerdict is not { } verdict || peer.Name == context.Identity.Name)
                continue;
            NodeRoom room = new(peer.Name, verdict.CeilingBytes, verdict.HotCeilingBytes, verdict.DiskCeilingBytes);
            rooms.Add(new(room, IsAway: false));
            _peers[peer.Name] = WithoutHoles(room, verdict.HoleBytes);
        }
        foreach (var room in _peers.Values.ToList())
        {
            if (!context.Stage.IsRecovering && !registry.Current.Any(entry => entry.Name == room.Node))
                _peers.Remove(room.Node);
            else if (!rooms.Exists(present => present.Room.Node == room.Node))
                rooms.Add(new(room, IsAway: true));
        }
        return rooms;
    }

    /// <summary>Returns the largest size that other files have left of the disk; 0 while its size is unknown.</summary>
    public long NoteOwnDisk(DiskSpace space)
    {
        if (space.SizeBytes == 0)
            return 0;
        // A disk that is found full has a fault, and nobody has chosen that size.
        if (!space.IsTooFull)
            _ownDiskBytes = Math.Max(_ownDiskBytes, space.SizeBytes);
        return _ownDiskBytes;
    }

    public void LogChange()
    {
        if (!context.Stage.IsServing || !context.Settings.Durable || IsLogged())
            return;
        _logged = Item!;
        context.Outbox.Persist(_logged);
    }

    // A peer that returns has compacted its memory, or has started again.
    private static NodeRoom WithoutHoles(NodeRoom room, long holeBytes) => room with
    {
        MemoryBytes = room.MemoryBytes + holeBytes,
        HotMemoryBytes = room.HotMemoryBytes > 0 ? room.HotMemoryBytes + holeBytes : 0,
    };

    private static bool IsClose(long bytes, long loggedBytes) =>
        Math.Abs(bytes - loggedBytes) <= loggedBytes / ChangedPart;

    private static bool IsClose(NodeRoom room, NodeRoom logged) => room.Node == logged.Node
        && IsClose(room.MemoryBytes, logged.MemoryBytes)
        && IsClose(room.HotMemoryBytes, logged.HotMemoryBytes)
        && IsClose(room.DiskBytes, logged.DiskBytes);

    private bool IsLogged() => IsClose(_ownDiskBytes, _logged.OwnDiskBytes)
        && _peers.Count == _logged.Peers.Count
        && _peers.Values.Zip(_logged.Peers, IsClose).All(static isClose => isClose);
}
