namespace KvStore.Core.Replication.Sharding;

/// <summary>A move that makes no progress, as its sender sees it.</summary>
/// <param name="IsOutrun">True if clients write faster than it copies; false if the importer does not answer.</param>
/// <param name="Key">The storage key that it is copying; empty if no single key stands out.</param>
public sealed record MoveStall(bool IsOutrun, ReadOnlyMemory<byte> Key);
