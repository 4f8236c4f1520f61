using KvStore.Simulator.Cluster;
using KvStore.Simulator.Plans;

namespace KvStore.Simulator.Checks.Leading;

/// <summary>While every node is alive and no pair is silent for a leader timeout, at most one node leads.</summary>
internal sealed class BadLinksKeepOneLeader(RunView view) : Invariant(view)
{
    public override string Name => "bad links keep one leader";

    public override bool Applies => View.Plan.HasBadLinks;

    public override void AfterEvent()
    {
        if (View.Now < BadLinksPlan.From)
            return;
        Machine? leader = null;
        foreach (var machine in View.Running)
        {
            if (machine.Process!.Replica is not { Leadership.IsLeading: true })
                continue;
            if (leader is not null)
                Fail($"{leader.Name} and {machine.Name} both lead");
            leader = machine;
        }
        Checked();
    }
}
