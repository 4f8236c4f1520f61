using KvStore.Commands.Views.Settings;
using KvStore.Serving.Views.Statistics;

namespace KvStore.Serving.Views.Settings;

/// <summary>
/// The settings that say the same on every node: those that describe the store itself, and those that commands have an
/// effect of. What a node is told comes from the node.
/// </summary>
internal static class CommonSettings
{
    // What this store does as Redis does with these values, whatever it is told.
    private static readonly Setting[] Descriptions =
    [
        Setting.Fixed("activedefrag", "no"),
        Setting.Fixed("cluster-enabled", "no"),
        Setting.Fixed("daemonize", "no"),
        Setting.Fixed("hz", "10"),
        Setting.Fixed("io-threads", "1"),
        Setting.Fixed("latency-tracking", "no"),
        Setting.Fixed("lazyfree-lazy-eviction", "no"),
        Setting.Fixed("lazyfree-lazy-expire", "no"),
        Setting.Fixed("lazyfree-lazy-server-del", "no"),
        Setting.Fixed("lazyfree-lazy-user-del", "no"),
        Setting.Fixed("lazyfree-lazy-user-flush", "no"),
        Setting.Fixed("maxmemory-clients", "0"),
        Setting.Fixed("maxmemory-samples", "5"),
        Setting.Fixed("replica-read-only", "no"),
        Setting.Fixed("replicaof", ""),
        Setting.Fixed("requirepass", ""),
        Setting.Fixed("save", ""),
        Setting.Fixed("slave-read-only", "no"),
        Setting.Fixed("slaveof", ""),
    ];

    /// <summary>The settings of one executor.</summary>
    public static IEnumerable<Setting> Of(
        SlowLog slowLog, SlowLog largeRequests, SlowLog largeReplies, LatencyMonitor latency) =>
    [
        .. Descriptions,
        Setting.Number(
            "latency-monitor-threshold", 0, long.MaxValue, () => latency.ThresholdMs, v => latency.ThresholdMs = v),
        .. OfLog(slowLog, "slowlog-log-slower-than", "slowlog-max-len"),
        .. OfLog(slowLog, "commandlog-execution-slower-than", "commandlog-slow-execution-max-len"),
        .. OfLog(largeRequests, "commandlog-request-larger-than", "commandlog-large-request-max-len"),
        .. OfLog(largeReplies, "commandlog-reply-larger-than", "commandlog-large-reply-max-len"),
    ];

    private static Setting[] OfLog(SlowLog log, string threshold, string maxLength) =>
    [
        Setting.Number(threshold, -1, long.MaxValue, () => log.Threshold, v => log.Threshold = v),
        Setting.Number(maxLength, 0, 10_000, () => log.MaxLength, v => log.MaxLength = v),
    ];
}
