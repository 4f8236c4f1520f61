using KvStore.Core.Flow;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Checks.Overload;

/// <summary>Between a store's turns, no batch waits for a credit that has room or a wait that is over.</summary>
internal sealed class NoWaitWithRoom(RunView view) : Invariant(view)
{
    public override string Name => "waiters are woken";

    public override void AtCheckpoint(Machine machine)
    {
        foreach (var session in machine.Process!.Ready?.Parked ?? [])
        {
            if (session.Wait is not { } wait)
                continue;
            Checked();
            if (wait is { IsOver: true } or Claim { Credit: { IsFull: false } or { MayGrant: true } })
                Fail($"a client of {machine} still waits for '{wait.Reason}'");
        }
    }

    public override void OnReturned(ClientOperation operation)
    {
        if (View.Cluster.Machines[operation.Machine] is { Process.Replica: not null } machine)
            AtCheckpoint(machine);
    }
}
