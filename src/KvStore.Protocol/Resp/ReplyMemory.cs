namespace KvStore.Protocol.Resp;

/// <summary>
/// Decides whether the heap has room for a reply with a large value. It measures the heap, because such replies also
/// wait in rounds and links, and a client that leaves does not give its reply back.
/// </summary>
/// <param name="limitBytes">The most that the heap may take.</param>
/// <param name="usedBytes">Returns its size, after a collection if the argument is true.</param>
public sealed class ReplyMemory(long limitBytes, Func<bool, long> usedBytes)
{
    /// <summary>A reply that is sent to another node is copied this often.</summary>
    private const int Copies = 3;

    /// <summary>The heap of this process.</summary>
    public static ReplyMemory OfProcess { get; } = new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes, MeasureHeap);

    /// <summary>Replies that can wait use half of the heap. The others are refused when it is nearly full.</summary>
    public bool HasRoom(long bytes, bool canWait, bool mayCollect)
    {
        var allowedBytes = Math.Max(canWait ? (limitBytes / 2) - bytes : limitBytes - (Copies * bytes), limitBytes / 4);
        return usedBytes(false) <= allowedBytes || (mayCollect && usedBytes(true) <= allowedBytes);
    }

    private static long MeasureHeap(bool collects)
    {
        if (collects)
            GC.Collect();
        return GC.GetTotalMemory(forceFullCollection: false);
    }
}
