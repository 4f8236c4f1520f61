using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;

namespace KvStore.Client;

/// <summary>Logs and measures the failovers of all clients in this process.</summary>
internal static partial class FailOverReports
{
    public const string MeterName = "KvStore.Client";

    private static readonly Meter Meter = new(MeterName);

    private static readonly Histogram<double> Pauses = Meter.CreateHistogram<double>(
        "kvstore.client.failover.duration", "s", "The time from noticing a lost connection until the next one serves");

    public static void Report(FailOver failOver, ILogger? logger)
    {
        Pauses.Record(
            failOver.Pause.TotalSeconds,
            new("server.address", failOver.From.ToString()),
            new("outcome", failOver.To is null ? "failed" : "resumed"));
        if (logger is null)
            return;
        if (failOver.To is { } to)
            LogResumed(logger, failOver.From, failOver.Cause, to, (long)failOver.Pause.TotalMilliseconds);
        else
            LogFailed(logger, failOver.From, failOver.Cause, (long)failOver.Pause.TotalMilliseconds);
    }

    [LoggerMessage(1, LogLevel.Information, "Lost the connection to {From} ({Cause}); went on at {To} after {Ms} ms")]
    private static partial void LogResumed(ILogger logger, KvEndpoint from, string cause, KvEndpoint to, long ms);

    [LoggerMessage(2, LogLevel.Warning, "Lost the connection to {From} ({Cause}); no node took over within {Ms} ms")]
    private static partial void LogFailed(ILogger logger, KvEndpoint from, string cause, long ms);
}
