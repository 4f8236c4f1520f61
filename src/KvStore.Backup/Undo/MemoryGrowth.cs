using KvStore.Core.Backup;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Backup.Undo;

/// <summary>Estimates how far each group's memory rises while the steps of an undo are written.</summary>
/// <param name="pins">The present pins.</param>
/// <param name="ownerOf">Gives the group of a range's unpinned keys; null if there is only one group.</param>
internal sealed class MemoryGrowth(PinTable pins, Func<int, string>? ownerOf)
{
    private readonly MemoryEstimate _present = new();
    private readonly MemoryEstimate _written = new();
    private readonly Dictionary<string, Usage> _groups = new(StringComparer.Ordinal);

    /// <summary>The bytes of a present entry. Call it once for each.</summary>
    public long Measure(in EntryRecord record) => Add(_present, record);

    /// <summary>Counts a key that is deleted before all writes.</summary>
    public void Delete(ReadOnlySpan<byte> name, long bytes) => UsageOf(name).DeletedBytes += bytes;

    /// <summary>Counts the next write, and the bytes that it replaces.</summary>
    public void Write(in EntryRecord record, long replacedBytes)
    {
        var usage = UsageOf(record.Key);
        usage.Bytes += Add(_written, record) - replacedBytes;
        usage.PeakBytes = Math.Max(usage.PeakBytes ?? long.MinValue, usage.Bytes);
    }

    /// <summary>Says which group would evict keys or refuse a write; null if none would.</summary>
    public async Task<string?> FindExcessAsync(BackupCluster cluster)
    {
        foreach (var (group, usage) in _groups)
        {
            var node = await cluster.AskAsync(ownerOf is null ? null : group, "KVDATA", "EXPORT", "0", "SOURCE");
            var needed = node.Find("memory")?.Integer - usage.DeletedBytes + usage.PeakBytes;
            if (node.Find("memory-limit")?.Integer is > 0 and var limit && needed > limit)
            {
                return $"{node.Find("node")} would need about {needed} bytes of memory, and kv.limits.memory or the "
                    + $"ceiling is {limit}; raise it, or restore fewer keys";
            }
        }
        return null;
    }

    private static long Add(MemoryEstimate estimate, in EntryRecord record)
    {
        var before = estimate.Bytes;
        estimate.Add(record.Key, record.Value.Length, record.ExpiresAtMs != 0);
        return estimate.Bytes - before;
    }

    private Usage UsageOf(ReadOnlySpan<byte> name)
    {
        var number = pins.NumberOf(name);
        var group = ownerOf is null ? ""
            : pins.All.Where(pin => pin.Number == number).Select(static pin => pin.Group).FirstOrDefault()
                ?? ownerOf(Slot.Of(name) / RangeSet.SlotsPerRange);
        return _groups.TryGetValue(group, out var usage) ? usage : _groups[group] = new();
    }

    private sealed class Usage
    {
        public long DeletedBytes { get; set; }

        public long Bytes { get; set; }

        public long? PeakBytes { get; set; }
    }
}
