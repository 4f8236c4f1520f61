using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Simulator.Disk;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Plans;

/// <summary>Turns a plan into one for level leader: clients on all nodes, and faults that target the leader.</summary>
internal static class LeaderPlan
{
    /// <summary>Longer than every wait of a forwarded command, so that clients see the node's own error.</summary>
    public static readonly TimeSpan LongPatience = TimeSpan.FromSeconds(12);

    /// <summary>The cluster has usually formed by then.</summary>
    private const int FormedMs = 6_000;

    /// <summary>Limits the rounds of all clients to 125 a second. More seeds find more than longer runs do.</summary>
    private const int ThinkPerClientMs = 8;

    private const int MaxFaultyMs = 45_000;

    /// <summary>A leader can then follow its clients many times in a run.</summary>
    private const int EagerFollowMs = 1_000;

    /// <summary>In mean delays of a message. A handover with a new term takes up to about 24.</summary>
    private const int DelaysOfThreeHandovers = 70;

    private static readonly FaultKind[] Kinds =
        [FaultKind.MoveLeader, FaultKind.KillLeader, FaultKind.IsolateLeader, FaultKind.WrongMembership];

    /// <summary>Half of the seeds have the default levels. A fifth have no faults but well-spaced failovers.</summary>
    public static RunPlan Of(RunPlan plan)
    {
        var random = new Streams(plan.Seed).Leader;
        var faulty = TimeSpan.FromMilliseconds(Math.Min(plan.Faulty.TotalMilliseconds, MaxFaultyMs));
        var thinkMs = Math.Max(plan.Workload.Think.TotalMilliseconds, plan.Workload.Clients * ThinkPerClientMs);
        plan = plan with
        {
            Faulty = faulty,
            Schedule = [.. plan.Schedule.Where(fault => fault.At < faulty)],
            // An eviction would look like a client's deletion.
            Replica = WithEagerLeader(plan.Replica with { Eviction = EvictionPolicy.NoEviction }, plan.Seed),
            Workload = plan.Workload with
            {
                OneNode = false,
                Think = TimeSpan.FromMilliseconds(thinkMs),
                Level = ConsistencyLevel.Leader,
                HasDefaultLevels = random.Next(2) == 0,
                Local = (plan.Seed % 7) switch { 5 => LocalCommands.Reads, 6 => LocalCommands.All, _ => default },
                Fields = random.Next(6) == 0,
                Patience = random.Next(4) == 0 ? plan.Workload.Patience : LongPatience,
            },
        };
        if (random.Next(5) == 0)
            return WithFailoversOnly(plan, random);
        return plan with
        {
            Schedule = [.. plan.Schedule.Concat(Faults(plan, random)).OrderBy(static fault => fault.At)],
            // Requests that were answered long ago, and statuses from before an election.
            Links = random.Next(3) == 0
                ? plan.Links with { Duplication = 0.02, MaxDuplicateDelay = TimeSpan.FromSeconds(5) }
                : plan.Links,
        };
    }

    /// <summary>A plan whose clients use collections. It takes three to compete for a push.</summary>
    public static RunPlan WithCollections(RunPlan plan)
    {
        plan = Of(plan with { Workload = plan.Workload with { Clients = Math.Max(plan.Workload.Clients, 3) } });
        if (plan.Seed % 2 != 0 && !HasFailoversOnly(plan))
        {
            var kill = Draw(FormedMs, FaultKind.KillWaiter, durationMs: 2_000, new Streams(plan.Seed).Leader);
            plan = plan with { Schedule = [.. plan.Schedule.Append(kill).OrderBy(static fault => fault.At)] };
        }
        return plan with { Workload = plan.Workload with { Collections = true, FlushRarity = 0 } };
    }

    /// <summary>Whether the leader's failures are the only faults, so that each failover must be quick.</summary>
    public static bool HasFailoversOnly(RunPlan plan) =>
        plan.Links == Network.LinkFaults.None
        && plan.Liveness is null
        && plan.Disks.IsNone()
        && plan.Schedule.All(static fault => fault.Kind == FaultKind.FailOver);

    /// <summary>The same, but an operator may also move slots.</summary>
    public static bool HasFailoversAndMovesOnly(RunPlan plan) => HasFailoversOnly(plan with
    {
        Schedule =
        [
            .. plan.Schedule.Where(
                static f => f.Kind is not (
                    FaultKind.Rebalance or FaultKind.Drain or FaultKind.CancelRebalance or FaultKind.Pin)),
        ],
    });

    /// <summary>The operations of a calm run: the leader is moved, and nodes are restarted one at a time.</summary>
    public static IEnumerable<Fault> Maintenance(RunPlan plan)
    {
        var random = new Streams(plan.Seed).Leader;
        var gapMs = random.Next(500, 6_000);
        var (beforeLast, last) = (0, 0);
        for (var at = FormedMs; at < plan.Faulty.TotalMilliseconds; at += random.Next(gapMs))
        {
            var fault = Draw(at, random.Next(3) == 0 ? FaultKind.RollingRestart : FaultKind.MoveLeader, 0, random);

            // A leader that an operator has chosen would not follow its clients.
            if (fault.Kind == FaultKind.MoveLeader && plan.Replica.FollowClientsMs == EagerFollowMs)
                continue;

            // Two handovers may overlap. An unbroken series of them would be an outage that the operator asked for.
            if (at - beforeLast < DelaysOfThreeHandovers * plan.Links.MeanDelay.TotalMilliseconds)
                continue;
            (beforeLast, last) = (last, at);
            yield return fault;
        }
    }

    // Clients change nodes at random, so in a third of the seeds the leader follows whichever has the most of them.
    private static ReplicaSettings WithEagerLeader(ReplicaSettings settings, long seed) =>
        seed % 3 == 0 ? settings with { FollowClientsMs = EagerFollowMs, FollowClientsPercent = 35 } : settings;

    private static RunPlan WithFailoversOnly(RunPlan plan, Random random)
    {
        var schedule = new List<Fault>();
        for (var at = FormedMs; at < plan.Faulty.TotalMilliseconds; at += random.Next(15_000, 25_000))
            schedule.Add(Draw(at, FaultKind.FailOver, random.Next(500, 8_000), random));
        return plan with
        {
            Links = Network.LinkFaults.None,
            Disks = DiskFaults.None,
            Schedule = schedule,
            Workload = plan.Workload with { Patience = LongPatience },
        };
    }

    private static IEnumerable<Fault> Faults(RunPlan plan, Random random)
    {
        var kinds = Array.FindAll(Kinds, _ => random.Next(2) == 0);
        if (kinds.Length == 0)
            yield break;
        var gapMs = random.Next(2_000, 20_000);
        for (var at = random.Next(FormedMs); at < plan.Faulty.TotalMilliseconds; at += random.Next(gapMs))
            yield return Draw(at, kinds[random.Next(kinds.Length)], random.Next(100, 8_000), random);
    }

    private static Fault Draw(int atMs, FaultKind kind, int durationMs, Random random) => new(
        TimeSpan.FromMilliseconds(atMs),
        kind,
        random.Next(64),
        random.Next(64),
        TimeSpan.FromMilliseconds(durationMs),
        random.Next());
}
