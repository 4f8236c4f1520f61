namespace KvStore.Node.Observation;

/// <summary>The managed heap of this process. Only a node that owns its process may count it as its own.</summary>
public sealed class ProcessHeap : IProcessHeap
{
    private ProcessHeap()
    {
    }

    /// <summary>The only instance.</summary>
    public static ProcessHeap Current { get; } = new();

    /// <summary>
    /// The size after the last collection. Under load, garbage adds tens of MB between two collections, whatever the
    /// size of the data.
    /// </summary>
    /// <remarks>
    /// <c>GC.GetTotalMemory</c> is too small, or negative, while buffers are pinned (dotnet/runtime#106712).
    /// </remarks>
    public long SizeBytes => GC.GetGCMemoryInfo() is { Index: > 0 } report
        ? report.HeapSizeBytes - report.FragmentedBytes
        : GC.GetTotalAllocatedBytes();
}
