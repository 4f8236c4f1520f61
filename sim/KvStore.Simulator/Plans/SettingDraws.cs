using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Context;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Plans;

/// <summary>
/// Draws the settings of <c>kv.consistency</c> and <c>kv.cluster</c>. A test compares the names with the table of
/// settings, so a new one must be drawn here or have a reason why not.
/// </summary>
internal static class SettingDraws
{
    /// <summary>Each setting, in the order in which it is applied.</summary>
    public static IReadOnlyList<(string Name, Func<RunPlan, Random, RunPlan> Draw)> Drawn { get; } =
    [
        ("kv.consistency.conditional", static (plan, random) => IsRare(random) ? plan : WithLeader(plan)),
        ("kv.consistency.level", WithLevel),
        ("kv.consistency.read", OfClients(static (load, random) => load with { PlainReads = PlainLevel(random) })),
        ("kv.consistency.write", OfClients(static (load, random) => load with { PlainWrites = PlainLevel(random) })),
        ("kv.consistency.local", OfClients(static (load, random) => load with { Local = Local(random) })),
        ("kv.consistency.voters", WithVoters),
        ("kv.consistency.votes", WithNonVoter),
        ("kv.consistency.timeout", OfReplicas(static (own, random) => own with
        {
            QuorumTimeoutMs = Math.Min(own.QuorumTimeoutMs, Pick(random, 1_000, 5_000)),
        })),
        ("kv.consistency.leader-timeout", OfReplicas(static (own, random) => own with
        {
            LeaderTimeoutMs = Pick(random, 1_500, 1_500, 3_000),
        })),
        ("kv.consistency.leader-follows-clients", OfReplicas(static (own, random) => own with
        {
            FollowClientsMs = IsRare(random) ? 0 : own.FollowClientsMs,
        })),
        ("kv.consistency.min-replicas-to-write", static (plan, random) => plan with
        {
            MinReplicasToWrite = IsRare(random) && plan.GroupSize > 1 ? 1 : 0,
        }),
        ("kv.consistency.min-replicas-max-lag", static (plan, random) => plan with
        {
            MinReplicasMaxLag = TimeSpan.FromSeconds(Pick(random, 0, 2, 10)),
        }),
        ("kv.cluster.wait-for-majority", OfReplicas(static (own, random) => own with
        {
            WaitsForMajority = IsRare(random),
        })),
        ("kv.cluster.wait-for-seeds", OfReplicas(static (own, random) => own with { WaitsForSeeds = IsRare(random) })),
    ];

    /// <summary>The other settings, and why no seed draws them.</summary>
    public static IReadOnlyList<(string Name, string Reason)> NotDrawn { get; } =
    [
        ("kv.consistency.wait-for-copy", "--wait-for-copy sets it"),
        ("kv.consistency.without-majority", "its commands run at level one, which the seeds have"),
        ("kv.cluster.protocol-limit", "--protocol-20 has the same effect"),
        ("kv.cluster.start-alone", "it applies only without seeds"),
        ("kv.cluster.transport", "the simulated network replaces the transport"),
        ("kv.cluster.secret", "it belongs to the transport"),
        ("kv.cluster.secret-file", "it belongs to the transport"),
        ("kv.cluster.accepted-secret", "it belongs to the transport"),
        ("kv.cluster.accepted-secret-file", "it belongs to the transport"),
    ];

    public static RunPlan Of(RunPlan plan)
    {
        var random = new Streams(plan.Seed).Settings;
        return Drawn.Aggregate(plan, (drawn, setting) => setting.Draw(drawn, random));
    }

    private static RunPlan WithLeader(RunPlan plan) => plan.Workload.UsesLeader ? plan : LeaderPlan.Of(plan);

    private static RunPlan WithLevel(RunPlan plan, Random random)
    {
        var level = Pick(random, ConsistencyLevel.Quorum, ConsistencyLevel.Linearizable);
        return IsRare(random) && plan.Workload.Level == ConsistencyLevel.Leader ? ConsensusPlan.Of(plan, level) : plan;
    }

    // The fault model of consensus assumes that the number is that of the nodes.
    private static RunPlan WithVoters(RunPlan plan, Random random)
    {
        var voters = random.Next(2) == 0 || plan.Workload.IsStrong ? plan.GroupSize : 1;
        return plan with { Replica = plan.Replica with { LeastVoters = voters } };
    }

    private static RunPlan WithNonVoter(RunPlan plan, Random random) =>
        IsRare(random) && plan.Replica.LeastVoters < plan.GroupSize ? plan with { NonVoter = plan.Nodes - 1 } : plan;

    private static ConsistencyLevel PlainLevel(Random random) =>
        IsRare(random) ? ConsistencyLevel.Leader : ConsistencyLevel.One;

    private static LocalCommands Local(Random random) =>
        IsRare(random) ? Pick(random, LocalCommands.Reads, LocalCommands.All) : default;

    private static Func<RunPlan, Random, RunPlan> OfClients(Func<WorkloadPlan, Random, WorkloadPlan> draw) =>
        (plan, random) => plan.Workload.HasDefaultLevels ? plan with { Workload = draw(plan.Workload, random) } : plan;

    private static Func<RunPlan, Random, RunPlan> OfReplicas(Func<ReplicaSettings, Random, ReplicaSettings> draw) =>
        (plan, random) => plan with { Replica = draw(plan.Replica, random) };

    private static bool IsRare(Random random) => random.Next(4) == 0;

    private static T Pick<T>(Random random, params ReadOnlySpan<T> choices) => choices[random.Next(choices.Length)];
}
