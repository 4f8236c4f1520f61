using KvStore.Commands.Sessions;
using KvStore.Commands.Views.Health;
using KvStore.Commands.Views.Settings;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.Messages;
using KvStore.Node.Disk;
using KvStore.Node.Observation;
using KvStore.Serving.Views;
using KvStore.Serving.Views.Health;

namespace KvStore.Node.Services;

/// <summary>Collects <see cref="UpkeepFigures"/>, and writes <c>INFO doctor</c>. Used on the store's turn.</summary>
internal sealed class UpkeepReporter(NodeEnvironment node, Replica replica, IServerInfo server, NodeUsers users)
{
    /// <summary>Files change rarely, and looking at them takes system calls.</summary>
    private const long FilesIntervalMs = 10_000;

    private UpkeepFigures _files = new();
    private long _filesDueMs;

    public UpkeepFigures Report(bool rereadsFiles)
    {
        if (rereadsFiles || replica.ElapsedMs >= _filesDueMs)
            (_files, _filesDueMs) = (ReadFiles(), replica.ElapsedMs + FilesIntervalMs);
        var (ofMemory, ofDisk) = (replica.Capacity.OfMemory, replica.Capacity.OfDisk);
        return _files with
        {
            Voters = replica.Ready ? Voters() : null,
            DamageQuestion = replica.Persistence.Salvage.Question,
            Gateway = replica.Administration.Gateway,
            HasOpenPeerPort = OpenPeerPort.Applies(node.Settings, node.Endpoints.Local),
            OfRdb = [.. _files.OfRdb, .. node.Endpoints.Rdb?.Concerns ?? []],
            MachineMemoryBytes = MachineMemory.Bytes,
            Capacity = replica.Capacity.Tightest,
            CapacityRefusals = replica.Status.Counters.RefusedAsFull,
            CeilingBytes = ofMemory.Bytes,
            CeilingNode = ofMemory.Node,
            DiskDataBytes = ofDisk.UsedBytes,
            DiskCeilingBytes = ofDisk.Bytes,
            DiskCeilingNode = ofDisk.Node,
            ClockFault = replica.Status.ClockFault,
            ClockContradiction = replica.Leadership.ClockContradiction,
            Disks =
            [
                .. replica.Disks.Problems.Select(static disk =>
                    new DiskProblem(disk.Node, disk.Report.Describe(disk.Node), disk.Report.IsFault)),
            ],
            EvictsAnyKey = Eviction.StartsWith("allkeys", StringComparison.Ordinal),
        };
    }

    /// <summary>Writes the values that <c>kv doctor</c> compares between nodes, and this node's concerns.</summary>
    public void AppendInfo(InfoText info, NodeStatus status, ModuleDefaults defaults)
    {
        var settings = replica.Administration.Settings;
        info.Field("wall_clock_ms", node.Time.GetUtcNow().ToUnixTimeMilliseconds());
        info.Field("kv.limits.memory", settings.MemoryLimitBytes);
        info.Field("kv.limits.eviction", Eviction);
        info.Field("kv.limits.key", node.Settings.Limits.MaxKeyBytes);
        info.Field("kv.limits.value", node.Settings.Limits.MaxValueBytes);
        info.Field("kv.consistency.voters", settings.LeastVoters);
        info.Field("stored_voters", replica.Status.Registry.Floor.Voters);
        info.Field(CopyModes.Path, CopyModes.ChoiceOf(replica.CopyWait.Mode));
        info.Field(WithoutMajority.Path, WithoutMajority.WordOf(settings.ServesWithoutMajority));
        info.Field("kv.replication-factor", settings.Group.ReplicationFactor);
        info.Field("configured_default_user", node.Settings.Users.ContainsKey(User.Default) ? 1 : 0);
        foreach (var setting in defaults.Settings)
            info.Field(setting.Path!, setting.Value.Length > 0 ? setting.Value : "none");
        if (status.Data.Cold is { LimitBytes: > 0 } cold)
            info.Field("cold_values", cold.Summary);
        status = status with { Upkeep = status.Upkeep with { DamagedKeys = DamagedKeys() } };
        ConcernFields.Write(
            info, [.. Concerns.OfReadiness(status), .. Concerns.All(status), .. users.Examine(), .. OfDirectives()]);
    }

    private IEnumerable<Concern> OfDirectives() => node.Settings.RedisDifferences.Select(static difference =>
        new Concern("redis-conf", difference, "if your application can do without it, remove it") { IsAdvice = true });

    private string Eviction => replica.Administration.Settings.Eviction.Name();

    private string[] DamagedKeys() =>
    [
        .. replica.Cold.Errors
            .Select(static error => $"'{error.Key}'{(error.Database == 0 ? "" : $" in database {error.Database}")}")
            .Distinct(StringComparer.Ordinal).Take(ColdConcerns.MaxNamedKeys),
    ];

    private VoterFigures Voters()
    {
        var voters = replica.Status.Replicas.Where(static r => r.Votes).ToList();
        var live = voters.Count(static r => r.State == ReplicaState.Live);
        var settings = replica.Administration.Settings;
        return new(voters.Count, live, Math.Max(settings.SeededVoters ?? 1, settings.LeastVoters))
        {
            Stored = replica.Administration.LeastVoters,
            Reserved = replica.Status.Registry.ReservedVotes.Count(),
            LacksOwn = replica.Quorum.LacksVote && replica.Removals.Own.Step == RemovalStep.None,
        };
    }

    private UpkeepFigures ReadFiles() => new()
    {
        FreeDiskBytes = node.Disk?.FreeBytes,
        Backup = Backup(),
        OfRdb = UnloadedFiles.Near(node.Endpoints.DataFolder, node.Settings, replica.Administration.Gateway),
        DamagedFolders = node.Disk is FileDisk disk ? DamagedFiles.List(disk.Folder) : [],
        Certificates =
        [
            .. Certificates(GatewayTls.Section, node.Settings.Gateway?.Tls?.Certificates.Current.Ends),
            .. Certificates(CertificateEnds.PeerSection, node.Settings.PeerCertificateEnds?.Current),
            .. Certificates(PeerClientCertificate.Section, node.Settings.PeerClient?.Ends?.Current),
        ],
    };

    private BackupAge? Backup()
    {
        var (interval, age, error) = node.Endpoints.Backups();
        var uptimeMs = node.Time.GetUtcNow().ToUnixTimeMilliseconds() - server.StartedAtMs;
        return interval > 0 ? new(interval, age, uptimeMs / 1000, error) : null;
    }

    private IEnumerable<CertificateFigures> Certificates(string section, DateTimeOffset[]? ends) =>
        (ends ?? []).Select((end, at) => new CertificateFigures(section, at > 0, end, end - node.Time.GetUtcNow()));
}
