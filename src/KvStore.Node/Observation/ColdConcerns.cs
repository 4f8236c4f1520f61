using KvStore.Commands.Views.Health;

namespace KvStore.Node.Observation;

/// <summary>The rules of <see cref="Concerns"/> for <c>kv.limits.values-in-memory</c>.</summary>
internal static class ColdConcerns
{
    /// <summary>Enough to begin with. The next report names further ones.</summary>
    public const int MaxNamedKeys = 10;

    public static IEnumerable<Concern> All(NodeStatus status)
    {
        var cold = status.Data.Cold;
        if (cold.Damaged > 0)
            yield return OfDamage(cold.Damaged, status.Upkeep.DamagedKeys);
        else if (cold.FailedReads > 0)
            yield return new(Concern.Disk,
                $"{Values(cold.FailedReads)} could not be read since the start, and peers supplied {cold.Repaired}",
                "check the disk, and that no other program changes the data folder") { IsAdvice = true };
        if (cold.SlowReads > 0)
            yield return new(Concern.Disk,
                $"the read of {Values(cold.SlowReads)} took a leader timeout or longer since the start",
                "check the disk's load and health") { IsAdvice = true };
        if (OfLimit(cold.LimitBytes, status.Data.LimitBytes, status.Upkeep.MachineMemoryBytes) is { } excess)
            yield return excess;
    }

    /// <summary>Advice if the memory would be full before values leave it.</summary>
    public static Concern? OfLimit(long valueBytes, long limitBytes, long? machineBytes)
    {
        var setting = $"kv.limits.values-in-memory is {valueBytes >> 20} MiB";
        var problem = limitBytes > 0 && valueBytes >= limitBytes
            ? $"{setting} and kv.limits.memory is {limitBytes >> 20} MiB, so the data reaches its limit first"
            : valueBytes > machineBytes / 2
                ? $"{setting} and the machine or container has {machineBytes >> 20} MiB, so little else fits"
                : null;
        const string Remedy = "lower it to leave room for the keys and the small values, and restart the node";
        return problem is null ? null : new("memory", problem, Remedy) { IsAdvice = true };
    }

    private static Concern OfDamage(long count, IReadOnlyList<string> keys) => new(
        "cold-values",
        $"{Values(count)} can't be read, and no snapshot is taken meanwhile"
            + (keys.Count == 0 ? " (kv doctor names the keys)"
                : $": {string.Join(", ", keys)}{(keys.Count == MaxNamedKeys ? ", ..." : "")}"),
        "start every peer that is down; only if none has the key, restore, SET or DEL it; "
            + "keep this node running until a snapshot has replaced the file, and check the disk");

    private static string Values(long count) => count == 1 ? "1 cold value" : $"{count} cold values";
}
