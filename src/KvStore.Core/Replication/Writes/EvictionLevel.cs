namespace KvStore.Core.Replication.Writes;

/// <summary>
/// The size down to which this replica evicts for the disks. That is their ceiling if the data has grown into it. If
/// the ceiling has fallen below the data, it is the size that the data had then, and it follows all changes that are
/// not this replica's writes. So a replica evicts only what it has added.
/// </summary>
internal sealed class EvictionLevel(ReplicaContext context, DiskCeiling disk)
{
    private (long DataBytes, long CorrectedBytes, long WrittenBytes, bool IsAbove) _last;

    /// <summary>Never below the ceiling; <see cref="long.MaxValue"/> without one.</summary>
    public long Bytes { get; private set; } = long.MaxValue;

    /// <summary>Accounts for the changes since the last call.</summary>
    /// <param name="writtenBytes">The total of <see cref="ClientWrites.WrittenBytes"/>.</param>
    public void Update(long writtenBytes)
    {
        var dataBytes = disk.DataBytes;
        var isAbove = disk.Bytes > 0 && dataBytes > disk.Bytes;
        if (isAbove)
            Bytes = Math.Max(disk.Bytes, Follow(dataBytes, ForeignGrowth(dataBytes, writtenBytes)));
        else
            Bytes = disk.Bytes > 0 ? disk.Bytes : long.MaxValue;
        _last = (dataBytes, disk.CorrectedBytes, writtenBytes, isAbove);
    }

    // While the data stays above the ceiling, the level does not follow evictions. Or a large key would be evicted for
    // each small write.
    private long Follow(long dataBytes, long growthBytes) => _last.IsAbove
        ? Bytes + growthBytes
        : Math.Min(dataBytes, Math.Min(Bytes, dataBytes) + Math.Max(0, growthBytes));

    // A leader's writes under consensus take effect after they were counted.
    private long ForeignGrowth(long dataBytes, long writtenBytes)
    {
        var hasWritten = writtenBytes != _last.WrittenBytes || context.Leader.Leader == context.Identity.Incarnation;
        return hasWritten ? disk.CorrectedBytes - _last.CorrectedBytes : dataBytes - _last.DataBytes;
    }
}
