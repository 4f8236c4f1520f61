using KvStore.Simulator.Clients;
using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Ledgers;

namespace KvStore.Simulator.Checks.Collections;

/// <summary>Without faults, no blocking pop waits while its key has an element, even across handovers.</summary>
internal sealed class WaitersAreServed(RunView view) : Invariant(view)
{
    /// <summary>Allows for a handover and delayed messages.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(2.5);

    public override string Name => "waiters are served";

    public override bool Applies => View.Plan is { IsCalm: true, HasBadLinks: false, Workload.Collections: true };

    public override void OnReturned(ClientOperation operation)
    {
        if (!CollectionCommands.Blocks(operation.Arguments) || View.Now - operation.Call < Limit)
            return;
        Checked();
        var keys = ElementCalls.Sources(operation).Keys;
        foreach (var placement in View.Elements.Last.Values.Where(placement => keys.Contains(placement.Key)))
        {
            var from = placement.At > operation.Call ? placement.At : operation.Call;
            if ((placement.RemovedAt ?? View.Now) - from > Limit)
                Fail($"{operation} waited although {placement.Written} was there from {placement.At}");
        }
    }
}
