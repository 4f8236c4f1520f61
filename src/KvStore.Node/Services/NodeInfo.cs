using System.Reflection;
using KvStore.Core.Replication;
using KvStore.Engine;
using KvStore.Engine.Seam;
using KvStore.Loop;
using KvStore.Node.Clients;
using KvStore.Node.Log;
using KvStore.Node.Observation;
using KvStore.Node.Reporting;
using KvStore.Node.Shards;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;
using KvStore.Serving.Views.Statistics;

namespace KvStore.Node.Services;

/// <summary>What commands such as INFO ask about the process around the replica. Used on the store's turn.</summary>
internal sealed class NodeInfo(
    NodeSettings settings,
    NodeIdentity identity,
    TimeProvider time,
    ClientRegistry clients,
    NodeEndpoints endpoints,
    Replica replica,
    PeerDirectory peers,
    OperatorLog operatorLog,
    ClusterAdministration cluster,
    INodeRuntime runtime,
    IStoreLog log,
    ReplyGate gate) : IServerInfo
{
    private static readonly string ProductVersion =
        typeof(NodeInfo).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0] ?? "0";

    private readonly RateMeter _input = new();
    private readonly RateMeter _output = new();

    public bool Loading => !replica.Ready && !IsWarmingUp;

    public bool Stopping => endpoints.IsStopping && !IsWarmingUp;

    public bool Closing => endpoints.IsClosing && !IsWarmingUp;

    public bool Draining => endpoints.IsDraining && !IsWarmingUp;

    /// <summary>True while <see cref="JitWarmUp"/> executes commands on a replica of its own.</summary>
    public bool IsWarmingUp { get; set; }

    public Action<IReadOnlyList<string>>? KeepSettings { get; } = settings.ConfigurationFile is { } file
        ? lines => ConfigurationFile.Keep(
            file, settings.TranslateRewrite is { } translate ? [.. lines.Select(translate).OfType<string>()] : lines)
        : null;

    /// <summary>Writes <c>INFO doctor</c>. Its writer reads this object, so it is created later.</summary>
    public Action<InfoText>? AppendDoctor { get; set; }

    public SlowedClients? Slowed { get; set; }

    public Action? RequestShutdown => endpoints.ShutdownRequested;

    public bool CanSendRdb => endpoints.SendRdb is not null;

    public IUsersFile? UsersFile { get; } = KvStore.Node.UsersFile.Of(settings);

    public void OnDirectiveIgnored(string name) => operatorLog.DirectiveIgnored(name);

    public bool IsClusterMode { get; } = settings.Gateway is { IsClusterMode: true };

    public string Version => ProductVersion;

    public string RunId => identity.RunId;

    public string NodeName => settings.Replica.Name;

    public int TcpPort => endpoints.Gateway?.Port ?? 0;

    public int ProcessId => Environment.ProcessId;

    public long StartedAtMs { get; } = time.GetUtcNow().ToUnixTimeMilliseconds();

    public long LoadingMs => operatorLog.LoadingMs;

    // Clients compute deadlines from TIME, so it leaves out a step of the wall clock that the replica ignores.
    public long NowMicroseconds =>
        ((time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond)
        + (1000 * (replica.Data.LatestMs - replica.Status.WallMs));

    public long UsedMemoryBytes => replica.Status.NativeBytes + (settings.Heap?.SizeBytes ?? CountedHeapBytes);

    // Never 0, because INFO and MEMORY STATS divide by the total.
    private long CountedHeapBytes =>
        Math.Max(1, clients.Memory.UsedBytes + replica.Status.BacklogBytes + (endpoints.Status?.Search.Bytes ?? 0));

    public long PeakMemoryBytes { get; private set; }

    public bool SweepsExpired
    {
        get => replica.Data.SweepsExpired;
        set => replica.Data.SweepsExpired = value;
    }

    public long ConnectionsReceived => clients.Received;

    public IReadOnlyCollection<ClientSession> Clients => clients.Sessions;

    public IReadOnlyCollection<ClusterMemberInfo> Members => peers.DescribeMembers();

    // By that code clients know that nothing was done, and that another node may accept.
    public string? WriteRefusal =>
        log.Refusal ?? (replica.Status.Refusal is { } refusal && !IsWarmingUp ? "MISCONF " + refusal : null);

    public bool TakesFlush => replica.Leadership.IsLeading && replica.Status.Refusal is null && log.TakesFlush;

    public void Disconnect(ClientSession client) => clients.Disconnect(client);

    /// <summary>Samples the memory and the traffic; called with the store's timer.</summary>
    public void Sample(long elapsedMs)
    {
        PeakMemoryBytes = Math.Max(PeakMemoryBytes, UsedMemoryBytes);
        _input.Sample(clients.ReceivedBytes, elapsedMs);
        _output.Sample(clients.SentBytes, elapsedMs);
    }

    public void AppendInfo(string section, InfoText info)
    {
        switch (section)
        {
            case "server":
                info.Field("actor_engine", ActorEngine.Name);
                info.Field("clock_step_ms", replica.Status.ClockStepMs);
                info.Field("protocol_active", replica.Upgrades.Active);
                info.Field("protocol_required", replica.Upgrades.Own.Required);
                info.Field("protocol_newest", replica.Upgrades.Own.Newest);
                break;
            case "clients":
                info.Field("clients_waiting_for_memory", clients.Memory.Waiting);
                Slowed?.AppendInfo(info);
                break;
            case "memory":
                AppendSystemMemory(info);
                info.Field("records_used_bytes", replica.Data.Memory.Used);
                info.Field("records_reserved_bytes", replica.Data.Memory.Reserved);
                info.Field("backlog_bytes", replica.Status.BacklogBytes);
                info.Field("dataset_ceiling_bytes", replica.Capacity.OfMemory.Bytes);
                AppendCapacity(info);
                ColdFigures.Of(replica.Cold).AppendInfo(info);
                break;
            case "persistence":
                log.AppendInfo(info, gate.AwaitingSync);
                var backups = endpoints.Backups();
                info.Field("backup_interval_seconds", backups.IntervalSeconds);
                info.Field("backup_last_age_seconds", backups.LastAgeSeconds);
                info.Field("backup_last_error", backups.LastError);
                var archive = endpoints.Archive();
                info.Field("archive_lag_seconds", archive.LagSeconds);
                info.Field("archive_gaps", archive.Gaps);
                info.Field("archive_last_error", archive.LastError);
                break;
            case "stats":
                AppendTraffic(info);
                AppendRounds(info);
                break;
            case "doctor":
                AppendDoctor?.Invoke(info);
                break;
            case "cpu":
                info.Field("used_cpu_sys", Seconds(Environment.CpuUsage.PrivilegedTime));
                info.Field("used_cpu_user", Seconds(Environment.CpuUsage.UserTime));
                break;
            case "cluster":
                cluster.AppendInfo(info);
                info.Field("other_database_nodes", string.Join(',', replica.Administration.Rival?.Nodes ?? []));
                info.Field(
                    "diverged_history_nodes",
                    string.Join(',', replica.Administration.Forks.Select(static fork => fork.Node)));
                info.Field("waiting_for_majority", replica.Administration.AwaitedMajority is null ? 0 : 1);
                var map = replica.Groups.Map;
                info.Field(
                    "group_settled", !map.IsRebalancing && map.Groups.Any(g => g.Name == replica.Groups.Name) ? 1 : 0);
                RemotingInfo.Append(runtime.Statistics, info);
                break;
        }
    }

    public void OnAdministered(ClientSession session, string command) =>
        operatorLog.Administered(session.Address, session.User.Name, command);

    public void OnExecutorFailure(string command, Exception error) => operatorLog.ExecutorFailed(command, error);

    private void AppendTraffic(InfoText info)
    {
        info.Field("rejected_connections", clients.Rejected);
        info.Field("total_net_input_bytes", clients.ReceivedBytes);
        info.Field("total_net_output_bytes", clients.SentBytes);
        info.Field("instantaneous_input_kbps", $"{_input.PerSecond / 1024.0:F2}");
        info.Field("instantaneous_output_kbps", $"{_output.PerSecond / 1024.0:F2}");
        info.Field("client_query_buffer_limit_disconnections", clients.Ended(EndReason.Input));
    }

    private void AppendRounds(InfoText info)
    {
        var rounds = PollLoop.Current?.Rounds ?? 0;
        info.Field("loop_rounds", rounds);
        info.Field("eventloop_cycles", rounds);
        info.Field(
            "mutations_per_round", $"{(rounds == 0 ? 0 : replica.Status.Counters.Published / (double)rounds):F2}");
    }

    private void AppendCapacity(InfoText info)
    {
        var bound = replica.Capacity.Tightest;
        info.Field("capacity_bytes", bound.Bytes);
        info.Field("capacity_used_bytes", bound.UsedBytes);
        info.Field("capacity_bound", bound.Name);
        info.Field("capacity_node", bound.Node);
        info.Field("capacity_refusals", replica.Status.Counters.RefusedAsFull);
    }

    private void AppendSystemMemory(InfoText info)
    {
        var resident = Environment.WorkingSet;
        info.Size("used_memory_rss", resident);
        info.Field("mem_fragmentation_ratio", $"{resident / (double)UsedMemoryBytes:F2}");
        info.Field("mem_fragmentation_bytes", resident - UsedMemoryBytes);
        info.Size("total_system_memory", GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);
        info.Field("buffers_used_bytes", clients.Memory.UsedBytes);
        info.Field("buffers_limit_bytes", clients.Memory.LimitBytes);
    }

    private static string Seconds(TimeSpan time) => $"{time.TotalSeconds:F6}";
}
