using KvStore.Commands.Views;
using KvStore.Commands.Views.Shards;
using KvStore.Commands.Views.Statistics;
using KvStore.Core.Replication.Messages;
using KvStore.Node.Observation;
using KvStore.Serving.Views.Statistics;

namespace KvStore.Host.Tests.Web;

/// <summary>What a store may say of itself.</summary>
internal static class Statuses
{
    /// <summary>A node of two that is well and has executed 100 GETs, 99 of them in under 4 µs.</summary>
    public static NodeStatus Well { get; } = new()
    {
        Timestamp = 0,
        ScriptTimeLimit = TimeSpan.FromSeconds(5),
        Name = "n1",
        Version = "1.2.3",
        Engine = "embedded",
        StartedAtMs = 1_000_000,
        Membership = "up",
        IsLoading = false,
        WriteRefusal = null,
        Commands = new ExecutorFigures(
            100,
            10,
            60,
            40,
            0,
            0,
            [new("ERR", 2)],
            [new("get", 100, 0, 2, 250, Durations((2, 99), (9, 1)))],
            [new("quorum", 3, 0, 0, 6000, Durations((11, 3)))]),
        Clients = new ClientFigures(1, 100, 0, 0, 5, 0, 0, 1000, [new("idle", 2)]),
        Slowed = [new("memory", 0, [], [])],
        Data = new DataFigures(7, 1, 0, 900, 1000, 0, 0, 0),
        Log = new PersistenceInfo { HasLog = true, SyncTime = TimeSpan.FromMilliseconds(1500) },
        SnapshotFailure = null,
        Replication = new ReplicationFigures
        {
            Published = 1,
            Received = 2,
            Conflicts = 0,
            Diverged = 0,
            DigestMismatches = 0,
            OriginsWithGaps = 0,
            BackfillsRequested = 0,
            BackfillsSent = 0,
            ConsensusCommitted = 70,
            ConsensusRounds = 30,
            ConsensusTerms = 2,
            SessionsStarted = 0,
            SessionsCompleted = 0,
            SessionsFailed = 0,
            EntriesRepaired = 0,
            SessionPercent = null,
            Away = [],
        },
        Leader = new("n1", IsSelf: true, Sent: 5, Failed: 2, Pending: 3, Run: 8),
        Members =
        [
            new("n1", "10.0.0.1:4053", "10.0.0.1:6100", "up", "ready", IsSelf: true, Lag: null, SilentMs: null),
            new("n2", "10.0.0.2:4053", "10.0.0.2:6100", "up", "ready", IsSelf: false, Lag: 4, SilentMs: 10),
        ],
        Shards = new(SlotMap.Initial, "g1", [Node("n1", "g1", NodeTraits.Leader)], groupSize: 1),
        MembersDowned = 0,
        ClustersOutside = 0,
    };

    /// <summary>A live node that accepts writes.</summary>
    public static ShardNode Node(string name, string group, NodeTraits traits = NodeTraits.None) => new(
        new(new(1), 1, name, name, group) { Traits = traits | NodeTraits.Serving | NodeTraits.Eligible },
        IsAlive: true);

    private static long[] Durations(params (int Bucket, long Calls)[] counts)
    {
        var durations = new long[LatencyHistogram.Buckets];
        foreach (var (bucket, calls) in counts)
            durations[bucket] = calls;
        return durations;
    }
}
