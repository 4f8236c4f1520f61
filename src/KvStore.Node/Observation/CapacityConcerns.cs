using KvStore.Commands.Views.Health;
using KvStore.Core.Replication.Entries;

namespace KvStore.Node.Observation;

/// <summary>The rules of <see cref="Concerns"/> for the bounds of the data.</summary>
internal static class CapacityConcerns
{
    public static IEnumerable<Concern> All(NodeStatus status)
    {
        var (upkeep, limitBytes) = (status.Upkeep, status.Data.LimitBytes);
        if (MachineMemory.Check(limitBytes, upkeep.MachineMemoryBytes) is { } excess)
            yield return excess;
        // A load that does not fit has a concern of its own.
        if (status.Shortage is not null)
            yield break;
        if (upkeep.Capacity.IsNear)
        {
            yield return OfUse(upkeep.Capacity) with { Remedy = RemedyFor(status) };
            yield break;
        }
        if (limitBytes == 0)
            yield return new("memory", "no memory limit is set, so the data can fill the machine",
                "set kv.limits.memory to a third of the RAM, or half on a single node") { IsAdvice = true };
        if (OfLimit(limitBytes, new(BoundKind.Disk, upkeep.DiskCeilingBytes, upkeep.DiskCeilingNode)) is { } unreached)
            yield return unreached;
    }

    /// <summary>Says how much of a bound is used, and what writes do there.</summary>
    public static Concern OfUse(Bound bound)
    {
        var effect = bound switch
        {
            { IsFull: true } => "so writes that add data get OOM",
            { Evicts: true } => "at which writes evict keys",
            _ => "above which writes get OOM",
        };
        return new(bound.Kind == BoundKind.Disk ? "disk" : "memory", $"{bound.UseText}, {effect}", bound.Remedy, "keys")
        {
            // A cache is meant to be full.
            IsAdvice = bound.Evicts,
        };
    }

    /// <summary>Advice if a disk would stop the data before the memory limit does.</summary>
    public static Concern? OfLimit(long limitBytes, Bound disk)
    {
        if (disk.Bytes == 0 || limitBytes <= disk.Bytes)
            return null;
        return new("disk",
            $"kv.limits.memory is {limitBytes >> 20} MiB, which is more than {disk.Text}, "
                + "so writes may evict keys or get OOM below the limit",
            "enlarge the disk to four times the limit, or lower the limit") { IsAdvice = true };
    }

    private static string RemedyFor(NodeStatus status)
    {
        var (data, bound) = (status.Data, status.Upkeep.Capacity);
        if (bound.Kind == BoundKind.Disk || bound.IsAway)
            return bound.Remedy;
        if (data.Tombstones > data.Keys && status.Upkeep.Disks.FirstOrDefault(static d => d.IsFault) is { } disk)
            return $"repair the disk of {disk.Node}, since {data.Tombstones} tombstones are kept until it has synced";
        return data.Cold.LimitBytes > 0 ? $"lower kv.limits.values-in-memory, {bound.Remedy}" : bound.Remedy;
    }
}
