using KvStore.Commands.Execution;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views.Statistics;

namespace KvStore.Serving.Families.Diagnostics;

/// <summary>LATENCY HISTOGRAM. The histograms are always kept.</summary>
internal static class LatencyCommands
{
    /// <summary>Redis's histogram ends at about a second, and counts all slower calls there.</summary>
    private const int LastBucket = 20;

    /// <summary>
    /// <c>LATENCY HISTOGRAM [command …]</c>: of each command that was called how many calls took at most so many
    /// microseconds; a container stands for its subcommands.
    /// </summary>
    public static void Histogram(ref CommandContext context)
    {
        var called = context.Statistics.WithForwarded.Where(static c => c.Calls > 0).ToList();
        var found = context.Count == 2 ? called : [];
        for (var i = 2; i < context.Count; i++)
        {
            var name = context.Text(i).ToLowerInvariant();
            found.AddRange(
                called.Where(c => c.Name == name || c.Name.StartsWith(name + '|', StringComparison.Ordinal)));
        }
        context.Reply.Map(found.Count);
        foreach (var command in found)
            Write(ref context, command);
    }

    // Cumulative, and without the steps that add nothing.
    private static void Write(ref CommandContext context, CommandStatistics command)
    {
        var reply = context.Reply;
        var all = command.Durations;
        List<long> durations = [.. all.Take(LastBucket), all.Skip(LastBucket).Sum()];
        reply.Bulk(command.Name);
        reply.Map(2);
        reply.Field("calls", command.Calls);
        reply.Bulk("histogram_usec"u8);
        reply.Map(durations.Count(static calls => calls > 0));
        var upTo = 0L;
        for (var bucket = 0; bucket < durations.Count; bucket++)
        {
            if (durations[bucket] == 0)
                continue;
            upTo += durations[bucket];
            reply.Integer(ShownMicroseconds(bucket));
            reply.Integer(upTo);
        }
    }

    // Redis keeps two digits of a time, and shows the greatest that it can't tell from the bound; but a second at most.
    private static long ShownMicroseconds(int bucket) => Math.Min(
        LatencyHistogram.BoundNanoseconds(bucket) * 129 / 128,
        LatencyHistogram.BoundNanoseconds(LastBucket)) / 1000;
}
