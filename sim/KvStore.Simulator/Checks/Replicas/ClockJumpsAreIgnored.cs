using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Checks.Replicas;

/// <summary>
/// No node goes by a wall clock that has jumped ahead for less than the step delay, and at rest every node goes by its
/// wall clock. The other checks take the nodes' time as given, and rely on this one to bound it.
/// </summary>
internal sealed class ClockJumpsAreIgnored(RunView view) : Invariant(view)
{
    private readonly HashSet<Machine> _startedAhead = [];

    public override string Name => "clock jumps are ignored";

    public override bool Applies => !View.Plan.IsCalm;

    private long ToleranceMs => field == 0 ? field = View.Plan.ClockErrorMs + View.Plan.Replica.MaxDriftMs : field;

    public override void OnStarted(Machine machine)
    {
        if (machine.Clock.Jump > TimeSpan.Zero)
            _startedAhead.Add(machine);
    }

    public override void AtCheckpoint(Machine machine)
    {
        if (machine.Clock.Jump > TimeSpan.Zero)
            Checked();
        if (machine.Clock.MostAheadMs <= ToleranceMs)
            return;
        if (_startedAhead.Any(m => m.Clock.MostAheadMs > ToleranceMs))
            Excuse("a node started during a jump, and no peer set it back");
        else
            Fail($"{machine} has gone by a time that was {machine.Clock.MostAheadMs} ms ahead");
    }

    public override string? WhatIsUnsettled() =>
        View.Running.FirstOrDefault(static m => m.Process!.Replica is { Status.ClockStepMs: not 0 }) is { } machine
            ? $"{machine} does not follow its wall clock"
            : null;
}
