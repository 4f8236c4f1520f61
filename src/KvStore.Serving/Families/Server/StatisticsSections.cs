using KvStore.Commands.Execution;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;
using KvStore.Serving.Views.Statistics;

namespace KvStore.Serving.Families.Server;

/// <summary>The sections of INFO that tell what was counted since the start, or since CONFIG RESETSTAT.</summary>
internal static class StatisticsSections
{
    public static void Stats(ref readonly CommandContext context, InfoText info)
    {
        var counters = context.Counters;
        info.Field("total_connections_received", context.Server.ConnectionsReceived);
        info.Field("total_commands_processed", counters.Processed);
        info.Field("instantaneous_ops_per_sec", context.Statistics.Rate.PerSecond);
        info.Field("keyspace_hits", counters.Hits);
        info.Field("keyspace_misses", counters.Misses);
        info.Field("quorum_commands", counters.AtQuorum);
        info.Field("linearizable_commands", counters.Linearizable);
        var (removals, atReset) = (RemovalCounts.Of(context.Replica, context.Scripts), counters.RemovalsAtReset);
        info.Field("expired_subkeys", removals.ExpiredFields - atReset.ExpiredFields);
        info.Field("expired_keys", removals.ExpiredKeys - atReset.ExpiredKeys);
        info.Field("evicted_keys", removals.EvictedKeys - atReset.EvictedKeys);
        info.Field("evicted_scripts", removals.EvictedScripts - atReset.EvictedScripts);
        info.Field("evicted_clients", 0);
        info.Field("pubsub_channels", context.Subscriptions.Names(SubscriptionKind.Channel).Count);
        info.Field("pubsub_patterns", context.Subscriptions.Names(SubscriptionKind.Pattern).Count);
        info.Field("pubsubshard_channels", context.Subscriptions.Names(SubscriptionKind.ShardChannel).Count);
        info.Field("tracking_total_keys", context.Tracking.Table.Keys);
        info.Field("tracking_total_items", context.Tracking.Table.Items);
        info.Field("tracking_total_prefixes", context.Tracking.Broadcasts.Prefixes);
        info.Field("client_output_buffer_limit_disconnections", context.Subscriptions.CutOff);
        info.Field("total_error_replies", context.Statistics.Errors.Total);
        info.Field("rejected_commands", counters.Rejected);
        info.Field("internal_errors", counters.Failed);
        info.Field("acl_access_denied_auth", context.Users.CountRefusals(RefusalKind.Login));
        info.Field("acl_access_denied_cmd", context.Users.CountRefusals(RefusalKind.Command));
        info.Field("acl_access_denied_key", context.Users.CountRefusals(RefusalKind.Key));
        info.Field("acl_access_denied_channel", context.Users.CountRefusals(RefusalKind.Channel));
        info.Field("acl_access_denied_db", context.Users.CountRefusals(RefusalKind.Database));
    }

    public static void Commands(ref readonly CommandContext context, InfoText info)
    {
        Describe("cmdstat_", context.Statistics.WithForwarded, info);
        Describe("levelstat_", context.Statistics.Levels, info);
    }

    public static void Latencies(ref readonly CommandContext context, InfoText info)
    {
        foreach (var command in context.Statistics.WithForwarded.Where(static c => c.Calls > 0))
        {
            var counts = command.Durations;
            var percentiles = ((double[])[50, 99, 99.9])
                .Select(percent => $"p{percent}={LatencyHistogram.Percentile(counts, percent):F3}");
            info.Field("latency_percentiles_usec_" + command.Name, string.Join(',', percentiles));
        }
    }

    private static void Describe(string prefix, IEnumerable<CommandStatistics> all, InfoText info)
    {
        foreach (var command in all)
        {
            if (command.Calls == 0 && command.Rejected == 0)
                continue;
            var total = command.Microseconds;
            var each = command.Calls == 0 ? 0 : total / command.Calls;
            info.Field(
                prefix + command.Name,
                $"calls={command.Calls},usec={total:F0},usec_per_call={each:F2}"
                + $",rejected_calls={command.Rejected},failed_calls={command.Failed}");
        }
    }

    public static void Errors(ref readonly CommandContext context, InfoText info)
    {
        foreach (var (code, count, _) in context.Statistics.Errors.Kinds)
            info.Field("errorstat_" + code, $"count={count}");
    }
}
