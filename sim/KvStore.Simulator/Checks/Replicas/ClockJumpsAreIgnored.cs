using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Checks.Replicas;

/// <summary>
/// No node goes by a wall clock that has jumped for less than the step delay, and at rest every node goes by its wall
/// clock. The other checks take the nodes' time as given, so this one is what makes them judge expiry through a jump.
/// </summary>
internal sealed class ClockJumpsAreIgnored(RunView view) : Invariant(view)
{
    private readonly HashSet<Machine> _startedInJump = [];

    public override string Name => "clock jumps are ignored";

    public override bool Applies => !View.Plan.IsCalm;

    public override void OnStarted(Machine machine)
    {
        if (machine.Clock.Jump != TimeSpan.Zero)
            _startedInJump.Add(machine);
    }

    public override void AtCheckpoint(Machine machine)
    {
        if (machine.Clock.Jump != TimeSpan.Zero)
            Checked();
        if (!HasFollowedJump(machine))
            return;
        // Its monotonic clock has never seen the right time, and its peers may in turn be set back to its own.
        if (_startedInJump.Any(HasFollowedJump))
            Excuse("a node started during a jump, and no peer set it back");
        else
            Fail($"{machine} has gone by a time that was {machine.Clock.MaxErrorMs} ms off");
    }

    public override string? WhatIsUnsettled() =>
        View.Running.FirstOrDefault(static m => m.Process!.Replica is { Status.ClockStepMs: not 0 }) is { } machine
            ? $"{machine} does not follow its wall clock"
            : null;

    // A node that is set back takes a peer's time as it was when the status was sent.
    private bool HasFollowedJump(Machine machine) =>
        machine.Clock.MaxErrorMs > View.Plan.ClockErrorMs + View.Plan.Replica.MaxDriftMs;
}
