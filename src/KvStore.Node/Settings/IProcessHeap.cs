namespace KvStore.Node;

/// <summary>The managed heap of a process that runs nothing but the node. Called from any thread.</summary>
public interface IProcessHeap
{
    /// <summary>Its size. It may include garbage.</summary>
    long SizeBytes { get; }
}
