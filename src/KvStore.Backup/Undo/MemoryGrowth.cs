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
    public MemoryUse Measure(in EntryRecord record) => Add(_present, record);

    /// <summary>Counts a key that is deleted before all writes.</summary>
    public void Delete(ReadOnlySpan<byte> name, MemoryUse present) => UsageOf(name).Deleted += present;

    /// <summary>Counts the next write, and the bytes that it replaces.</summary>
    public void Write(in EntryRecord record, MemoryUse replaced)
    {
        var usage = UsageOf(record.Key);
        var now = usage.Written += Add(_written, record) - replaced;
        var peak = usage.Peak ?? now;
        usage.Peak = new(Math.Max(peak.Bytes, now.Bytes), Math.Max(peak.LeastBytes, now.LeastBytes));
    }

    /// <summary>Says which group would evict keys or refuse a write; null if none would.</summary>
    public async Task<string?> FindExcessAsync(BackupCluster cluster)
    {
        foreach (var (group, usage) in _groups)
        {
            var node = await cluster.AskAsync(ownerOf is null ? null : group, "KVDATA", "EXPORT", "0", "SOURCE");
            if (usage.Peak - usage.Deleted is not { } growth || node.Find("memory")?.Integer is not { } memory)
                continue;
            var needed = memory + (node.Find("cold-bytes")?.Integer ?? 0) + growth.Bytes;
            if (node.Find("values-in-memory")?.Integer is > 0 and var values)
                needed = Math.Min(needed, Math.Max(memory, values) + growth.LeastBytes);
            if (node.Find("memory-limit")?.Integer is > 0 and var limit && needed > limit)
            {
                return $"{node.Find("node")} would need about {needed} bytes of memory, and kv.limits.memory or the "
                    + $"ceiling is {limit}; raise it, or restore fewer keys";
            }
        }
        return null;
    }

    private static MemoryUse Add(MemoryEstimate estimate, in EntryRecord record)
    {
        var before = MemoryUse.Of(estimate);
        estimate.Add(record.Key, record.Value.Length, record.ExpiresAtMs != 0);
        return MemoryUse.Of(estimate) - before;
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
        public MemoryUse Deleted { get; set; }

        public MemoryUse Written { get; set; }

        public MemoryUse? Peak { get; set; }
    }
}

/// <summary>The memory of some entries.</summary>
/// <param name="Bytes">With all their values.</param>
/// <param name="LeastBytes">If their long values are cold.</param>
internal readonly record struct MemoryUse(long Bytes, long LeastBytes)
{
    public static MemoryUse Of(MemoryEstimate estimate) => new(estimate.Bytes, estimate.Bytes - estimate.ColdBytes);

    public static MemoryUse operator +(MemoryUse left, MemoryUse right) =>
        new(left.Bytes + right.Bytes, left.LeastBytes + right.LeastBytes);

    public static MemoryUse operator -(MemoryUse left, MemoryUse right) =>
        new(left.Bytes - right.Bytes, left.LeastBytes - right.LeastBytes);
}
