using System.Text;
using KvStore.Commands.Execution;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views.Statistics;

namespace KvStore.Serving.Families.Diagnostics;

/// <summary>The subcommands of LATENCY that read the <see cref="LatencyMonitor"/>.</summary>
internal static class SpikeCommands
{
    private const int BarWidth = 50;

    public static void Latest(ref CommandContext context)
    {
        var (reply, events) = (context.Reply, context.Statistics.Latency.Events);
        reply.Array(events.Count);
        foreach (var (name, series) in events)
        {
            reply.Array(4);
            reply.Bulk(name);
            reply.Integer(series.Spikes[^1].Second);
            reply.Integer(series.Spikes[^1].Ms);
            reply.Integer(series.MaxMs);
        }
    }

    public static void History(ref CommandContext context)
    {
        var spikes = context.Statistics.Latency.Events.GetValueOrDefault(context.Text(2))?.Spikes ?? [];
        context.Reply.Array(spikes.Count);
        foreach (var (second, ms) in spikes)
        {
            context.Reply.Array(2);
            context.Reply.Integer(second);
            context.Reply.Integer(ms);
        }
    }

    public static void Reset(ref CommandContext context)
    {
        var events = context.Statistics.Latency.Events;
        var before = events.Count;
        if (context.Count == 2)
            events.Clear();
        for (var i = 2; i < context.Count; i++)
            events.Remove(context.Text(i));
        context.Reply.Integer(before - events.Count);
    }

    public static void Graph(ref CommandContext context)
    {
        var name = context.Text(2);
        if (!context.Statistics.Latency.Events.TryGetValue(name, out var series))
        {
            context.Reply.Error($"ERR No samples available for event '{name}'");
            return;
        }

        var (high, now) = (series.Spikes.Max(static spike => spike.Ms), context.Time.GetUtcNow().ToUnixTimeSeconds());
        var bars = series.Spikes.Select(spike =>
            $"{now - spike.Second,7} s ago {spike.Ms,7} ms {new string('#', (int)(BarWidth * spike.Ms / high))}");
        WriteLines(in context, [Summary(name, series), .. bars]);
    }

    public static void Doctor(ref CommandContext context) => WriteLines(in context, context.Statistics.Latency switch
    {
        { Events: { Count: > 0 } events } => events.Select(static e => $"{Summary(e.Key, e.Value)}\n  {Advice(e.Key)}"),
        { ThresholdMs: > 0 and var ms } => [$"No event on this node has taken {ms} ms or more."],
        _ => ["The latency monitor is off. Turn it on with CONFIG SET latency-monitor-threshold <milliseconds>."],
    });

    private static string Summary(string name, LatencyMonitor.Series series) =>
        $"{name} - high {series.Spikes.Max(static s => s.Ms)} ms, low {series.Spikes.Min(static s => s.Ms)} ms "
        + $"(all time high {series.MaxMs} ms)";

    private static string Advice(string name) => name switch
    {
        LatencyMonitor.Command => "SLOWLOG GET names the commands. Read large collections in pages.",
        LatencyMonitor.Fsync => "The disk is slow. Replies wait for it with kv.log.fsync = always, and above leader.",
        LatencyMonitor.Snapshot => "Writing a snapshot held the store. Look for very large values, or a busy disk.",
        _ => "If no slow command explains this, the process had no processor. Look for swapping or a CPU limit.",
    };

    private static void WriteLines(ref readonly CommandContext context, IEnumerable<string> lines) =>
        context.Reply.Verbatim(Encoding.UTF8.GetBytes(string.Join('\n', lines) + '\n'));
}
