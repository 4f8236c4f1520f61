using System.Runtime.InteropServices;
using KvStore.Commands.Execution;
using KvStore.Commands.Views.Settings;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Blocking;
using KvStore.Serving.Views;

namespace KvStore.Serving.Families.Server;

/// <summary>The sections of INFO that tell what the process is and has.</summary>
internal static class ServerSections
{
    public static void Server(ref readonly CommandContext context, InfoText info)
    {
        var server = context.Server;
        var uptimeSeconds = Math.Max(server.NowMicroseconds - (server.StartedAtMs * 1000), 0) / 1_000_000;
        info.Field("redis_version", context.RedisVersion);
        info.Field("kvstore_version", server.Version);
        info.Field("redis_mode", context.Mode);
        info.Field("os", RuntimeInformation.OSDescription);
        info.Field("arch_bits", 64);
        info.Field("process_id", server.ProcessId);
        info.Field("run_id", server.RunId);
        info.Field("node_name", server.NodeName);
        info.Field("tcp_port", server.TcpPort);
        info.Field("server_time_usec", server.NowMicroseconds);
        info.Field("uptime_in_seconds", uptimeSeconds);
        info.Field("uptime_in_days", uptimeSeconds / 86400);
        info.Field("hz", context.Settings["hz"]);
        info.Field("configured_hz", context.Settings["hz"]);
        info.Field("config_file", "");
    }

    public static void Clients(ref readonly CommandContext context, InfoText info)
    {
        var clients = context.Server.Clients;
        info.Field("connected_clients", clients.Count);
        info.Field("maxclients", context.Settings["maxclients"]);
        info.Field("blocked_clients", clients.Count(static c => c.IsBlocked));
        info.Field("tracking_clients", context.Tracking.Clients);
        info.Field("pubsub_clients", clients.Count(static c => c.IsSubscribed));
        info.Field("watching_clients", clients.Count(static c => c.Watch is not null));
        info.Field(
            "clients_in_timeout_table",
            clients.Count(static c => c.Continuation is BlockedClient { DeadlineMs: > 0 and < long.MaxValue }));
        info.Field("total_watched_keys", context.Watched.Count);
        info.Field("total_blocking_keys", context.Waiters.Keys);
        info.Field("total_blocking_keys_on_nokey", context.Waiters.NeededKeys);
    }

    public static void Memory(ref readonly CommandContext context, InfoText info)
    {
        var used = context.Server.UsedMemoryBytes;
        var peak = Math.Max(used, context.Server.PeakMemoryBytes);
        var data = context.Keyspace.MemoryBytes;
        var limit = context.Settings["maxmemory"];
        info.Size("used_memory", used);
        info.Size("used_memory_peak", peak);
        info.Field("used_memory_peak_perc", Percent(used, peak));
        info.Field("used_memory_overhead", Math.Max(0, used - data));
        info.Field("used_memory_dataset", data);
        info.Field("used_memory_dataset_perc", Percent(data, used));
        ScriptMemory(in context, info);
        info.Field("maxmemory", limit);
        info.Field("maxmemory_human", MemorySize.Human(MemorySize.TryParse(limit, out var bytes) ? bytes : 0));
        info.Field("maxmemory_policy", context.Settings["maxmemory-policy"]);
    }

    // Redis's names: its rdb is the snapshot, its aof the log, which a snapshot shortens.
    public static void Persistence(ref readonly CommandContext context, InfoText info)
    {
        var snapshots = context.Snapshots;
        var persistence = snapshots.Persistence;
        var status = snapshots.Failure is null ? "ok" : "err";
        info.Field("loading", context.Server.Loading ? 1 : 0);
        info.Field("async_loading", 0);
        Saves(in context, info);
        info.Field("aof_enabled", persistence.HasLog ? 1 : 0);
        info.Field("aof_rewrite_in_progress", snapshots.IsRunning ? 1 : 0);
        info.Field("aof_rewrite_scheduled", 0);
        info.Field("aof_last_rewrite_time_sec", Seconds(persistence.LastSnapshotMs));
        info.Field("aof_current_rewrite_time_sec", Seconds(persistence.RunningSnapshotMs));
        info.Field("aof_last_bgrewrite_status", status);
        info.Field("aof_rewrites", snapshots.Completed);
        info.Field("aof_last_write_status", persistence.LogFailure is null ? "ok" : "err");
        if (persistence.HasLog)
            info.Field("aof_current_size", persistence.LogBytes);
    }

    public static void Cluster(ref readonly CommandContext context, InfoText info)
    {
        info.Field("cluster_enabled", context.Server.IsClusterMode ? 1 : 0);
        info.Field("kvstore_members", context.Server.Members.Count);
        info.Field("kvstore_members_reachable", context.Server.Members.Count(static m => m.IsReachable));
        info.Field("group", context.Replica.Groups.Name);
        var self = context.Replica.Groups.Self;
        info.Field("local_keys", self.Keys + self.StrayKeys);
    }

    public static void Search(ref readonly CommandContext context, InfoText info)
    {
        var figures = context.SearchFigures;
        info.Field("search_number_of_indexes", figures.Indexes);
        info.Field("search_documents", figures.Documents);
        info.Field("search_used_memory_indexes", figures.Bytes);
        info.Field("search_backlog_keys", figures.Backlog);
        info.Field("search_unlinked_vectors", figures.UnlinkedVectors);
        info.Field("search_errors_indexing_failures", figures.Failures);
    }

    public static void Keyspace(ref readonly CommandContext context, InfoText info)
    {
        // It covers the same groups as DBSIZE.
        var data = context.Replica.Data;
        foreach (var counts in context.IsClusterClient ? data.UsedDatabases() : context.Databases.InCluster())
        {
            var hashes = data.Live.HashesWithDeadlines(counts.Database);
            info.Field(
                $"db{counts.Database}", $"keys={counts.Keys},expires={counts.Expiring},avg_ttl=0,subexpiry={hashes}");
        }
    }

    // These fields tell of the RDB file if the node writes one.
    private static void Saves(ref readonly CommandContext context, InfoText info)
    {
        var (snapshots, own, rdb) = (context.Snapshots, context.Snapshots.Persistence, context.Snapshots.Rdb?.State);
        var (isRunning, changes, lastMs, runningMs) = rdb is null
            ? (snapshots.IsRunning, own.ChangesSinceSnapshot, own.LastSnapshotMs, own.RunningSnapshotMs)
            : (rdb.IsRequested || rdb.RunningSinceMs is not null,
                Math.Max(context.Replica.Status.Changes - rdb.SavedChanges, 0), rdb.LastMs,
                (context.Server.NowMicroseconds / 1000) - rdb.RunningSinceMs);
        info.Field("rdb_changes_since_last_save", changes);
        info.Field("rdb_bgsave_in_progress", isRunning ? 1 : 0);
        info.Field("rdb_last_save_time", (rdb?.SavedAtMs ?? snapshots.LastSavedAtMs) / 1000);
        info.Field("rdb_last_bgsave_status", (rdb?.Failure ?? snapshots.Failure) is null ? "ok" : "err");
        info.Field("rdb_last_bgsave_time_sec", Seconds(lastMs));
        info.Field("rdb_current_bgsave_time_sec", Seconds(runningMs));
        info.Field("rdb_saves", rdb?.Completed ?? snapshots.Completed);
    }

    private static void ScriptMemory(ref readonly CommandContext context, InfoText info)
    {
        var (scripts, libraries) = (context.Scripts, context.Libraries.All);
        var functionBytes = scripts.Functions?.MemoryBytes ?? 0;
        var codeBytes = libraries.Sum(static library => library.Code.Length);
        info.Size("used_memory_lua", scripts.InterpreterBytes);
        info.Field("used_memory_vm_eval", scripts.InterpreterBytes);
        info.Field("used_memory_scripts_eval", scripts.TextBytes);
        info.Field("number_of_cached_scripts", scripts.Count);
        info.Field("number_of_functions", libraries.Sum(static library => library.Functions.Count));
        info.Field("number_of_libraries", libraries.Count);
        info.Field("used_memory_vm_functions", functionBytes);
        info.Size("used_memory_vm_total", scripts.InterpreterBytes + functionBytes);
        info.Field("used_memory_functions", codeBytes);
        info.Size("used_memory_scripts", scripts.TextBytes + codeBytes);
    }

    private static string Percent(long part, long whole) =>
        $"{(whole == 0 ? 0 : part * 100.0 / whole):F2}%";

    private static long Seconds(long? ms) => ms is { } known ? known / 1000 : -1;
}
