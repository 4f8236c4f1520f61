using KvStore.Core.Binary;

namespace KvStore.Core.Replication.LogItems;

/// <summary>The state of the writes that a forgotten replica has brought back. The byte is stored.</summary>
public enum ReturnPhase : byte
{
    /// <summary>The replica loads a peer's keyspace.</summary>
    Loading,

    /// <summary>Some may have been merged, so all must be.</summary>
    Merging,

    /// <summary>All are merged, or none will be. The owner writes them to a file.</summary>
    Saving,

    /// <summary>They have been released.</summary>
    Done,
}

/// <summary>The reason why a forgotten replica's writes are set aside and not merged. The byte is stored.</summary>
public enum MergeObstacle : byte
{
    /// <summary>They are merged.</summary>
    None,

    /// <summary>The operator has turned merging off.</summary>
    Setting,

    /// <summary>One is a FLUSHALL, which would delete the majority's data.</summary>
    Flush = 3,

    /// <summary>Some may have been deleted since, by the majority or in a damaged log.</summary>
    UnknownCutoff,

    /// <summary>Slots have moved, which gives their keys another owner and new versions.</summary>
    MovedSlots,

    /// <summary>The replica has joined or founded another generation.</summary>
    OtherDatabase,

    /// <summary>A replica without a log has no memory for their second copy. So this one is never stored.</summary>
    Memory,
}

/// <summary>A page of held writes. It counts only once a <see cref="ReturnItem"/> follows.</summary>
/// <param name="Index">From 0 in each return.</param>
/// <param name="Writes">The encoded writes.</param>
public sealed record HeldWritesItem(int Index, ReadOnlyMemory<byte> Writes) : LogItem;

/// <summary>The return of a forgotten replica. A later item with the same id replaces an earlier one.</summary>
/// <param name="Id">The identity that was forgotten.</param>
/// <param name="Pages">The number of <see cref="HeldWritesItem"/>s before it, or <see cref="InKeyspace"/>.</param>
/// <param name="Seen">For each origin of the writes, how much the majority had.</param>
/// <param name="Own">For the same origins, how much the replica had.</param>
/// <param name="Phase">How far it has come.</param>
/// <param name="Obstacle">Why the writes are not merged.</param>
public sealed record ReturnItem(
    ReplicaId Id, int Pages, VersionVector Seen, VersionVector Own, ReturnPhase Phase, MergeObstacle Obstacle) : LogItem
{
    /// <summary>
    /// The pages will follow, and until then the discarded keyspace has the writes. A release before 0.7.0 ignores such
    /// an item, as one whose pages are missing, and sets that keyspace aside.
    /// </summary>
    internal const int InKeyspace = int.MaxValue;

    internal static void WriteFields(ByteWriter to, ReturnItem item)
    {
        to.UInt64(item.Id.Value);
        to.Int32(item.Pages);
        to.Vector(item.Seen);
        to.Vector(item.Own);
        to.Byte((byte)item.Phase);
        to.Byte((byte)item.Obstacle);
    }

    internal static ReturnItem ReadFields(ref ByteReader from)
    {
        var item = new ReturnItem(
            new(from.UInt64()), from.Int32(), from.Vector(), from.Vector(), (ReturnPhase)from.Byte(),
            (MergeObstacle)from.Byte());
        return item.Pages >= 0 && Enum.IsDefined(item.Phase) && Enum.IsDefined(item.Obstacle)
            ? item
            : throw from.Malformed("a return in an unknown state");
    }
}
