using KvStore.Commands.Views.Health;
using KvStore.Core.Replication.Writes;
using KvStore.Serving.Pipeline;

namespace KvStore.Node.Observation;

/// <summary>The memory of the machine or container, and whether <c>kv.limits.memory</c> fits into it.</summary>
public static class MachineMemory
{
    /// <summary>The runtime and its heap during a load, without the pages of its code.</summary>
    private const long LoadingRuntimeBytes = 48 << 20;

    private static readonly long HighBytes = ControlGroup.MemoryHigh();

    /// <summary>The memory that this process may use, as of its start.</summary>
    public static long Bytes { get; } = Math.Min(Measure(GC.GetGCMemoryInfo()), HighBytes);

    /// <summary>The same without a configured limit of the heap, which does not restrict the data.</summary>
    public static long PhysicalBytes { get; } =
        Math.Min(Physical(Measure(GC.GetGCMemoryInfo()), GC.GetGCMemoryInfo().HighMemoryLoadThresholdBytes), HighBytes);

    // Under MemoryHigh, the same share as .NET takes of a container.
    private static long HeapBytes => Math.Min(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes, HighBytes / 4 * 3);

    /// <summary>The data that leaves room for the runtime, the backlog and clients' buffers.</summary>
    public static long Capacity(long physicalBytes, long backlogBytes, long configuredBufferBytes)
    {
        // Half of the default budget, which is the largest share of any one use.
        var buffers = Math.Min(physicalBytes / 8, configuredBufferBytes > 0 ? configuredBufferBytes : long.MaxValue);
        return Math.Max(physicalBytes / 2, physicalBytes - MemoryAccount.RuntimeBytes - backlogBytes - buffers);
    }

    /// <summary>
    /// The data above which a node that loads would be killed. It has no clients, so it may use most of what the
    /// capacity leaves to them. A node at its ceiling needs a part of that for tombstones and holes.
    /// </summary>
    public static long LoadLimit(long physicalBytes, long backlogBytes, long capacityBytes)
    {
        var usableBytes = Math.Max(physicalBytes - LoadingRuntimeBytes - backlogBytes, physicalBytes * 2 / 3);
        return capacityBytes + (Math.Max(0, usableBytes - capacityBytes) * 7 / 8);
    }

    /// <summary>The threshold of high load is 90 % of the physical memory, whatever limit the heap has.</summary>
    public static long Physical(long bytes, long highLoadBytes) =>
        bytes >= highLoadBytes ? bytes : highLoadBytes * 10 / 9;

    /// <summary>Creates the budget of <c>kv.limits.buffers</c>, where 0 stands for a share of the memory.</summary>
    public static MemoryBudget Budget(long configuredBytes, long inputBytes, bool isEmbedded) =>
        Budget(configuredBytes, inputBytes, isEmbedded, Bytes, HeapBytes);

    /// <summary>The share of large requests. Each is copied several times for the log and the peers.</summary>
    public static long RequestShare(long inputBytes, long bufferBytes, long machineBytes) =>
        Math.Min(inputBytes / 8, bufferBytes > 0 ? bufferBytes / 8 : machineBytes / 32);

    /// <summary>A problem if the limit can never be reached, and advice if it leaves too little room.</summary>
    public static Concern? Check(long limitBytes, long? machineBytes) => limitBytes > machineBytes / 2
        ? new("memory",
            $"kv.limits.memory is {limitBytes >> 20} MiB and the machine or container has {machineBytes >> 20} MiB, "
                + "so the node may be killed before it reaches its limit",
            "set kv.limits.memory to a third of the RAM, or half on a single node")
            { IsAdvice = limitBytes <= machineBytes }
        : null;

    /// <summary>Creates a node's budget. If its settings state the machine's size, that is a container.</summary>
    internal static MemoryBudget BudgetOf(NodeSettings settings)
    {
        var (bufferBytes, inputBytes) = (settings.Gateway?.BufferBytes ?? 0, settings.Gateway?.InputBytes ?? 0);
        var isEmbedded = settings.Heap is null;
        return settings.Replica.MachineMemoryBytes is > 0 and var bytes
            ? Budget(bufferBytes, inputBytes, isEmbedded, bytes, heapBytes: bytes * 3 / 4)
            : Budget(bufferBytes, inputBytes, isEmbedded);
    }

    private static MemoryBudget Budget(
        long configuredBytes, long inputBytes, bool isEmbedded, long machineBytes, long heapBytes) => new(
        configuredBytes > 0 ? configuredBytes : machineBytes / (isEmbedded ? 8 : 4),
        heapBytes,
        RequestShare(inputBytes, configuredBytes, machineBytes));

    // In a container .NET reports the limit of its heap, 75 % of the memory, but the data is outside the heap.
    // Only the threshold of high load, which is 90 to 97 % of the memory, tells that case from the others.
    private static long Measure(GCMemoryInfo info) =>
        (double)info.TotalAvailableMemoryBytes / info.HighMemoryLoadThresholdBytes is > 0.77 and < 0.84
            ? info.TotalAvailableMemoryBytes * 4 / 3
            : info.TotalAvailableMemoryBytes;
}
