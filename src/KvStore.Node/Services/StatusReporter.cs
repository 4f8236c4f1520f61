using KvStore.Commands.Views.Shards;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Storage;
using KvStore.Engine;
using KvStore.Node.Clients;
using KvStore.Node.Healing;
using KvStore.Node.Observation;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views;

namespace KvStore.Node.Services;

/// <summary>
/// Puts together what the store says of itself to those who do not run on its turn. Used on the store's turn.
/// </summary>
internal sealed class StatusReporter(
    NodeSettings settings,
    NodeEndpoints endpoints,
    CommandParts commands,
    CommandViews views,
    Replica replica,
    ClientRegistry clients,
    UpkeepReporter upkeep,
    ClusterEventLog events,
    SplitHealing healing,
    SlowedClients slowed)
{
    /// <summary>A new report, or the last one while that is young.</summary>
    public NodeStatus Report(NodeStatus? last) =>
        last is not null && views.Time.GetElapsedTime(last.Timestamp) < settings.StatusInterval ? last : new NodeStatus
        {
            Timestamp = views.Time.GetTimestamp(),
            ScriptTimeLimit = settings.Scripts.TimeLimit,
            Name = views.Server.NodeName,
            Version = views.Server.Version,
            Protocol = replica.Upgrades.Own,
            Engine = ActorEngine.Name,
            StartedAtMs = views.Server.StartedAtMs,
            Membership = views.Cluster.Self.Status,
            IsLoading = views.Server.Loading,
            WriteRefusal = views.Server.WriteRefusal ?? replica.Data.Writes.Disk.Own.Refusal,
            Copies = replica.CopyWait.State,
            IsOnlyReplica = !replica.CopyWait.HasWitnesses,
            MissingReplicas = commands.ReplicaMinimum.Missing,
            Commands = commands.Statistics.Figures(),
            Search = commands.SearchFigures,
            IsRebuildingIndexes = commands.IsRebuildingIndexes,
            Clients = Clients(),
            Slowed = slowed.Report(),
            Data = Data(),
            Log = views.Snapshots.Persistence,
            SnapshotFailure = views.Snapshots.Failure,
            Backups = endpoints.Backups(),
            Archive = endpoints.Archive(),
            Generation = replica.Status.Registry.Generation,
            Replication = Replication(),
            Leader = Leader(),
            LeaderOutOfReach = replica.Leadership.LeaderOutOfReach,
            MissingMajority = replica.Quorum.Refusal,
            Upkeep = upkeep.Report(rereadsFiles: last is null),
            Members = Members(),
            Shards = ShardStatus.Of(replica),
            MembersDowned = events.Downed,
            ClustersOutside = healing.ClustersOutside,
            Rival = replica.Administration.Rival,
            Forks = replica.Administration.Forks,
            AwaitedMajority = replica.Administration.AwaitedMajority,
            Shortage = replica.Status.Shortage,
            AwaitsSeeds = replica.Administration.AwaitsSeeds,
            AwaitsVoters = replica.Administration.AwaitsVoters,
            AwaitsConsent = replica.Administration.AwaitsConsent,
            JoinObstacle = healing.JoinObstacle,
            AwaitsVote = replica.Quorum.AwaitsVote,
            AreVotersSettled = replica.Quorum.AreVotersSettled,
            IsSpare = replica.Administration.Settings.Group.IsSpare,
        };

    /// <summary>Writes <c>INFO doctor</c> from a new report.</summary>
    public void AppendDoctor(InfoText info) => upkeep.AppendInfo(info, Report(last: null), commands.Defaults);

    private ClientFigures Clients()
    {
        var sessions = clients.Sessions;
        return new ClientFigures(
            sessions.Count,
            clients.MaxClients,
            sessions.Count(static s => s.IsBlocked),
            sessions.Count(static s => s.IsSubscribed),
            clients.Received,
            clients.Rejected,
            clients.InputBytes,
            clients.MaxInputBytes,
            [
                // The store has cut off those for which too much waited at once.
                .. Enum.GetValues<EndReason>().Select(reason => new EndedFigure(
                    reason.ToString().ToLowerInvariant(),
                    clients.Ended(reason) + (reason == EndReason.Messages ? views.Subscriptions.CutOff : 0))),
            ])
        {
            ReceivedBytes = clients.ReceivedBytes,
            SentBytes = clients.SentBytes,
            BufferBytes = clients.Memory.UsedBytes,
            BufferLimitBytes = clients.Memory.LimitBytes,
            WaitingForMemory = clients.Memory.Waiting,
        };
    }

    private DataFigures Data() => Data(replica.Data.UsedDatabases());

    private DataFigures Data(IReadOnlyList<DatabaseCounts> databases) => new(
        databases.Sum(static d => d.Keys),
        databases.Sum(static d => d.Expiring),
        replica.Data.Tombstones,
        views.Databases[0].MemoryBytes,
        replica.Administration.Settings.MemoryLimitBytes,
        replica.Status.BacklogBytes,
        replica.Status.Counters.Expired,
        replica.Status.Counters.Evicted)
    {
        Cold = ColdFigures.Of(replica.Cold),
    };

    private ReplicationFigures Replication()
    {
        var counters = replica.Status.Counters;
        return new ReplicationFigures
        {
            Published = counters.Published,
            WriteWaits = replica.Window.Credit.Waits,
            Received = counters.Received,
            Conflicts = counters.Conflicts,
            Diverged = counters.Diverged,
            DigestMismatches = counters.DigestMismatches,
            OriginsWithGaps = replica.Status.OriginsWithGaps,
            BackfillsRequested = counters.BackfillsRequested,
            BackfillsSent = counters.BackfillsSent,
            ConsensusCommitted = replica.Quorum.Sequencer.Committed,
            ConsensusRounds = counters.Rounds,
            ConsensusTerms = counters.Terms,
            SessionsStarted = counters.SyncSessionsStarted,
            SessionsCompleted = counters.SyncSessionsCompleted,
            SessionsFailed = counters.SyncSessionsFailed,
            EntriesRepaired = counters.RepairedEntries,
            SessionPercent = replica.Status.CurrentSyncSession?.Percent,
            ForgottenByVote = counters.ForgottenByVote,
            RecentlyForgotten =
            [
                .. replica.Status.Forgotten.Where(r => replica.ElapsedMs - r.AtMs < TimeSpan.MillisecondsPerHour)
                    .Select(static r => r.Text),
            ],
            Away =
            [
                .. replica.Status.Replicas.Where(static r => r.State == ReplicaState.Away)
                    .Select(static r => new AwayFigures(r.Name, r.AwayMs / 1000)),
            ],
        };
    }

    private LeaderFigures Leader() => new(
        replica.Leadership.LeaderName,
        replica.Leadership.IsLeading,
        replica.Leadership.Forwards.Sent,
        replica.Leadership.Forwards.Failed,
        replica.Leadership.Forwards.Pending,
        replica.Leadership.Forwards.Run);

    private MemberFigures[] Members()
    {
        var memberships = views.Server.Members;
        return [.. views.Data.Nodes.Select(node =>
        {
            var peer = node.Name == views.Server.NodeName
                ? null
                : replica.Status.Peers.FirstOrDefault(p => p.Name == node.Name);
            var health = replica.Health.Describe(node.Name);
            return new MemberFigures(
                node.Name,
                node.Address,
                node.Gateway,
                memberships.FirstOrDefault(m => m.Address.Equals(node.Address))?.Status ?? "",
                node.State,
                node.Name == views.Server.NodeName,
                replica.Status.LastNumber - peer?.Acknowledged,
                peer?.SilentMs)
            {
                Group = node.Group,
                Health = health.State,
                HealthCause = health.Cause,
            };
        })];
    }
}
