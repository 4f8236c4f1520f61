using System.Runtime.InteropServices;

namespace KvStore.Commands.Views;

/// <summary>The totals of a node's indexes, for INFO and the metrics.</summary>
/// <param name="Indexes">The number of indexes.</param>
/// <param name="Documents">The documents in them.</param>
/// <param name="Bytes">Their memory, which counts towards the limit.</param>
/// <param name="Backlog">About how many keys they have yet to read.</param>
/// <param name="Failures">The values that they could not index.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct SearchFigures(int Indexes, long Documents, long Bytes, long Backlog, long Failures)
{
    /// <summary>The vectors that are not in their HNSW graph yet, and which queries therefore scan.</summary>
    public long UnlinkedVectors { get; init; }
}
