namespace KvStore.Simulator.Plans;

/// <summary>Runs a plan on protocol 21, in which only a majority acknowledges.</summary>
internal static class TermsPlan
{
    /// <summary>Clients at the default level then get the faults and the checks of level linearizable.</summary>
    public static RunPlan Of(RunPlan plan)
    {
        // A founder that is ready alone refuses commands, which a calm run must not see.
        var waits = plan.Replica.WaitsForMajority || plan.IsCalm;
        var replica = plan.Replica with { LeastVoters = plan.GroupSize, WaitsForMajority = waits };
        // A pair needs both votes.
        plan = plan with { HasTerms = true, Replica = replica, NonVoter = plan.GroupSize > 2 ? plan.NonVoter : null };
        if (!plan.AcknowledgesByMajority || plan.IsCalm || plan.HasOnlySingleLosses)
            return plan;
        var changes = LeaderPlan.HasFailoversOnly(plan) ? [] : ConsensusPlan.ChangesOfVoters(plan);
        return plan with
        {
            Workload = plan.Workload with { WantsMultiKeyHistories = true },
            Schedule = [.. plan.Schedule.Concat(changes).OrderBy(static fault => fault.At)],
        };
    }
}
