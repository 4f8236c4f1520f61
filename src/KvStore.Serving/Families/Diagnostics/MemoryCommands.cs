using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Views.Settings;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views.Settings;

namespace KvStore.Serving.Families.Diagnostics;

/// <summary>MEMORY, but for USAGE, which is about a key.</summary>
internal static class MemoryCommands
{
    /// <summary>From this part of the limit on DOCTOR says that it is near.</summary>
    private const double NearLimit = 0.9;

    /// <summary>Redis's fields, as far as they mean something here.</summary>
    public static void Stats(ref CommandContext context)
    {
        var used = context.Server.UsedMemoryBytes;
        var peak = Math.Max(used, context.Server.PeakMemoryBytes);
        var data = context.Keyspace.MemoryBytes;
        var keys = context.Keyspace.Count;
        var reply = context.Reply;
        reply.Map(8);
        reply.Field("peak.allocated", peak);
        reply.Field("total.allocated", used);
        reply.Field("overhead.total", used - data);
        reply.Field("keys.count", keys);
        reply.Field("keys.bytes-per-key", keys == 0 ? 0 : data / keys);
        reply.Field("dataset.bytes", data);
        reply.Bulk("dataset.percentage"u8);
        reply.Double(data * 100.0 / used);
        reply.Bulk("peak.percentage"u8);
        reply.Double(used * 100.0 / peak);
    }

    public static void Doctor(ref CommandContext context)
    {
        var data = context.Keyspace.MemoryBytes;
        var limit = long.Parse(context.Settings["maxmemory"]);
        var size = $"The data takes {MemorySize.Human(data)} in {context.Keyspace.Count} keys";
        var advice = limit == 0
            ? $"{size}. There is no limit (maxmemory), so it may grow until it nearly fills the machine."
            : $"{size}, of at most {MemorySize.Human(limit)} (maxmemory). "
                + (data < limit * NearLimit ? "There is room." : $"Beyond it {Consequence(context.Settings)}.");
        context.Reply.Verbatim(Encoding.UTF8.GetBytes(advice + "\n"));
    }

    /// <summary>What Redis says with an allocator that keeps no statistics.</summary>
    public static void MallocStats(ref CommandContext context) =>
        context.Reply.Bulk("Stats not supported for the current allocator"u8);

    private static string Consequence(SettingTable settings) => settings["maxmemory-policy"] == "noeviction"
        ? "writes are refused"
        : "the least recently used keys are evicted";
}
