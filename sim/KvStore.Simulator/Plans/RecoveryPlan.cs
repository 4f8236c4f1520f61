using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Plans;

/// <summary>
/// Replaces the schedule with episodes. In each, a first fault makes a node recover, and further faults wait for a
/// state of that recovery. No episode is a scenario: its causes, states, faults and victims are drawn separately.
/// </summary>
internal static class RecoveryPlan
{
    private const int FormedMs = 7_000;
    private const int FaultyMs = 50_000;

    /// <summary>A leader that nobody hears goes on writing for this long before it dies.</summary>
    private static readonly TimeSpan Dying = TimeSpan.FromMilliseconds(300);

    /// <summary>Each first fault, and the states that may follow from it.</summary>
    private static readonly (FaultKind Kind, RecoveryState[] States)[] Causes =
    [
        (FaultKind.KillLeader, [RecoveryState.Takeover, RecoveryState.Load]),
        (FaultKind.KillLeader, [RecoveryState.Takeover, RecoveryState.Load, RecoveryState.ChangeOfVoters]),
        (FaultKind.IsolateLeader, [RecoveryState.Takeover, RecoveryState.Load, RecoveryState.Merge]),
        (FaultKind.Isolate, [RecoveryState.Load, RecoveryState.Merge, RecoveryState.ChangeOfVoters]),
        (FaultKind.Replace, [RecoveryState.Load, RecoveryState.ChangeOfVoters]),
        (FaultKind.Join, [RecoveryState.Load, RecoveryState.ChangeOfVoters]),
        (FaultKind.BitRot, [RecoveryState.Repair, RecoveryState.Load]),
        (FaultKind.Snapshot, [RecoveryState.Snapshot]),
        (FaultKind.ChangeVoters, [RecoveryState.ChangeOfVoters]),
    ];

    private static readonly FaultKind[] SecondFaults =
    [
        FaultKind.Kill, FaultKind.Kill, FaultKind.PowerCut, FaultKind.KillInWrite, FaultKind.Leave, FaultKind.Replace,
        FaultKind.Isolate, FaultKind.Pause, FaultKind.DiskStall, FaultKind.DiskFull,
    ];

    public static RunPlan Of(RunPlan plan)
    {
        var random = new Streams(plan.Seed).Recoveries;
        var nodes = plan.Groups > 1 ? plan.Nodes : Pick(random, 2, 3, 3, 3, 5);
        plan = SettingDraws.Of(plan with
        {
            Nodes = nodes,
            Skews = [.. Enumerable.Range(0, nodes).Select(i => plan.Skews[i % plan.Skews.Count])],
            Durability = plan.Durability ?? Shipped.Durability with { SegmentBytes = 128 * 1024 },
            // A load takes several round trips, and the voters forget a node that one episode cuts off.
            Workload = plan.Workload with { Keys = Math.Max(plan.Workload.Keys, 100), OneNode = false },
            Replica = plan.Replica with
            {
                MemoryLimitBytes = 0,
                ForgetAfterMs = Pick(random, plan.Seed % 2 == 0 ? Shipped.Replica.ForgetAfterMs : 0, 4_000, 4_000),
            },
        });
        var schedule = new List<Fault>();
        for (var atMs = FormedMs; atMs < FaultyMs; atMs += random.Next(6_000, 16_000))
            schedule.AddRange(Episode(TimeSpan.FromMilliseconds(atMs), random));
        return plan with { Faulty = TimeSpan.FromMilliseconds(FaultyMs), Schedule = schedule, HasRecoveries = true };
    }

    private static IEnumerable<Fault> Episode(TimeSpan at, Random random)
    {
        var (kind, states) = Pick<(FaultKind, RecoveryState[])>(random, Causes);
        var cause = Draw(at, kind, random);
        if (kind == FaultKind.KillLeader && random.Next(4) > 0)
        {
            // An even value mutes the leader.
            yield return cause with { Kind = FaultKind.OneWayAtLeader, Duration = 2 * Dying, Value = 0 };
            cause = cause with { At = at + Dying };
        }
        yield return cause;
        for (var left = random.Next(1, 4); left > 0; left--)
        {
            var victims = Pick<Victims>(random, Enum.GetValues<Victims>());
            var delayMs = random.Next(Pick(random, 1, 1, 20, 2_000));
            var trigger = new Trigger(Pick<RecoveryState>(random, states), victims, delayMs);
            yield return Draw(cause.At, Pick<FaultKind>(random, SecondFaults), random) with { Trigger = trigger };
        }
    }

    private static Fault Draw(TimeSpan at, FaultKind kind, Random random)
    {
        var duration = TimeSpan.FromMilliseconds(Pick(random, 500, 3_000, 8_000, 8_000) * (0.5 + random.NextDouble()));
        return new(at, kind, random.Next(64), random.Next(64), duration, random.Next());
    }

    private static T Pick<T>(Random random, params ReadOnlySpan<T> choices) => choices[random.Next(choices.Length)];
}
