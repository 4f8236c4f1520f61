using KvStore.Core.Binary;

namespace KvStore.Core.Replication.LogItems;

/// <summary>The data that a node has room for. A size is 0 if it is unknown.</summary>
/// <param name="Node">The node's name.</param>
/// <param name="MemoryBytes">As <see cref="HealthVerdict.CeilingBytes"/>.</param>
/// <param name="HotMemoryBytes">As <see cref="HealthVerdict.HotCeilingBytes"/>.</param>
/// <param name="DiskBytes">As <see cref="HealthVerdict.DiskCeilingBytes"/>.</param>
public sealed record NodeRoom(string Node, long MemoryBytes, long HotMemoryBytes, long DiskBytes);

/// <summary>
/// The rooms that a replica knows of. A later item replaces an earlier one.
/// <code>
///   item  own-disk:8 count:4 room*
///   room  name:1+UTF-8 memory:8 hot-memory:8 disk:8
/// </code>
/// </summary>
/// <param name="OwnDiskBytes">The largest size that other files have ever left of its disk.</param>
/// <param name="Peers">The last reports of its peers, ordered by name.</param>
public sealed record RoomsItem(long OwnDiskBytes, IReadOnlyList<NodeRoom> Peers) : LogItem
{
    private const int LeastRoomBytes = 25;

    internal static void WriteFields(ByteWriter to, RoomsItem item)
    {
        to.Int64(item.OwnDiskBytes);
        to.Int32(item.Peers.Count);
        foreach (var room in item.Peers)
        {
            to.ShortText(room.Node);
            to.Int64(room.MemoryBytes);
            to.Int64(room.HotMemoryBytes);
            to.Int64(room.DiskBytes);
        }
    }

    internal static RoomsItem ReadFields(ref ByteReader from)
    {
        var (ownDiskBytes, rooms) = (from.Number(), new NodeRoom[from.Count(LeastRoomBytes)]);
        for (var i = 0; i < rooms.Length; i++)
            rooms[i] = new(from.ShortText(), from.Number(), from.Number(), from.Number());
        return new(ownDiskBytes, rooms);
    }
}
