using KvStore.Core.Slots;

namespace KvStore.Commands.Sessions;

/// <summary>A connection's commands in other groups, as far as the rest of the store needs to know them.</summary>
internal interface IRoutes
{
    /// <summary>True while other groups run commands of the batch, or their replies are not relayed yet.</summary>
    bool HasReplies { get; }

    /// <summary>True once it has sent a write to a guest.</summary>
    bool HasWritten { get; }

    /// <summary>Whether another group has already answered a request of the batch.</summary>
    bool HasAnswered(int request);

    /// <summary>Ends its guests on other nodes.</summary>
    void Close();
}

/// <summary>Marks the session of a guest, which runs commands for a connection of another gateway.</summary>
/// <param name="isLocal">True if that gateway is this node.</param>
/// <param name="invalidate">Sends an invalidation to the gateway; null stands for all keys.</param>
internal sealed class GuestState(bool isLocal, Action<IReadOnlyList<byte[]>?> invalidate)
{
    public bool IsLocal => isLocal;

    public Action<IReadOnlyList<byte[]>?> Invalidate => invalidate;

    /// <summary>True once it has met a command that it must hand back to its gateway, with the rest.</summary>
    public bool HasStopped { get; set; }

    /// <summary>True once its replies are so large that it must begin no further command.</summary>
    public bool IsFull { get; set; }

    /// <summary>For how long its blocking command has already waited elsewhere.</summary>
    public long WaitedMs { get; set; }
}

/// <summary>The slots that a command or transaction uses.</summary>
/// <param name="Ranges">Their ranges; empty if it uses no data.</param>
/// <param name="Slot">The slot if there is exactly one; otherwise <see cref="Several"/>, or 0 for none.</param>
internal readonly record struct SlotScope(RangeSet Ranges, int Slot)
{
    public const int Several = -1;

    public static SlotScope All => new(RangeSet.All, Several);

    public bool IsEmpty => Ranges.IsEmpty;

    public static SlotScope Of(int slot) => new(RangeSet.OfSlot(slot), slot);

    public SlotScope With(SlotScope other) => IsEmpty ? other
        : other.IsEmpty ? this
        : new(Ranges.With(other.Ranges), Slot == other.Slot ? Slot : Several);
}

/// <summary>How often a connection's command has been handed back in a row, and when last.</summary>
internal readonly record struct Bounces(int Count, long LastMs);
