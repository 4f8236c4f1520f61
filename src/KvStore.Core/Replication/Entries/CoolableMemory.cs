using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Entries;

/// <summary>
/// The memory that the cold tier may free after the next write of the log. It is no reason to evict a key.
/// </summary>
internal sealed class CoolableMemory(Keyspace keyspace)
{
    private (long Coolable, long Used)? _settled;

    /// <summary>It includes all growth since the tier last looked, because that may be long values.</summary>
    public long Bytes => _settled is var (coolable, used) ? coolable + Math.Max(keyspace.MemoryBytes - used, 0) : 0;

    /// <summary>Takes the size of the long values that the tier has left in memory.</summary>
    public void OnSettled(long coolableBytes) => _settled = (coolableBytes, keyspace.MemoryBytes);
}
