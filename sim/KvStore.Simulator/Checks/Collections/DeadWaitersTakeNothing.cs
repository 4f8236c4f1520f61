using KvStore.Serving.Forwarding.Callee;
using KvStore.Serving.Pipeline.Blocking;
using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Checks.Collections;

/// <summary>A pop that is blocked when its node dies takes nothing, unless its key was already on offer.</summary>
internal sealed class DeadWaitersTakeNothing(RunView view) : Invariant(view)
{
    private readonly List<(BlockedClient Client, TimeSpan DiedAt)> _orphans = [];

    public override string Name => "dead waiters take nothing";

    public override bool Applies => View.Plan is { IsCalm: false, Workload.Collections: true };

    public override void OnEnding(Machine machine)
    {
        var dead = machine.Process?.LastReplica?.Incarnation;
        foreach (var other in View.Cluster.Running.Where(other => other != machine))
        {
            if (other.Process?.Waiters is not { } queues)
                continue;
            _orphans.AddRange(queues.All
                .Where(waiter => waiter.Session.Remote?.Caller is IncomingLink link && link.Link.Address.To == dead)
                .Where(waiter => waiter.Command.MayWrite && !IsOffered(waiter, queues))
                .Select(waiter => ((BlockedClient)waiter.Session.Continuation!, View.Now)));
        }
    }

    public override void AtCheckpoint(Machine machine)
    {
        foreach (var (client, diedAt) in _orphans)
        {
            Checked();
            if (client.Reply is [not (byte)'-', ..])
                Fail($"the pop of {client.Session.Address} was served, although its node died at {diedAt}");
        }
        _orphans.RemoveAll(static orphan => orphan.Client.IsOver);
    }

    private static bool IsOffered(Waiter waiter, WaitQueues queues) => waiter.Places.Exists(
        place => (waiter.IsInRounds ? queues.ReadyForRound : queues.Ready).FindOffer(place.Queue) is not null);
}
