using KvStore.Simulator.Clients;
using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Ledgers;

namespace KvStore.Simulator.Checks.Collections;

/// <summary>
/// Without faults, no blocking pop waits while its key has an element, even across handovers. Nor does one at a
/// survivor of single losses, once the failed node has a successor.
/// </summary>
internal sealed class WaitersAreServed(RunView view) : Invariant(view)
{
    /// <summary>Allows for a handover and delayed messages.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(2.5);

    /// <summary>A client that resumes then opens a link, and waits for two commits instead of one.</summary>
    private const int DelaysOfResuming = 16;

    private readonly bool[] _resumes = [.. view.Plan.Clients.Select(static client => client.Resumes)];

    public override string Name => "waiters are served";

    public override bool Applies => View.Plan.Workload.Collections
        && View.Plan is { IsCalm: true, HasBadLinks: false } or { HasOnlySingleLosses: true };

    public override void OnReturned(ClientOperation operation)
    {
        if (!CollectionCommands.Blocks(operation.Arguments) || View.Now - operation.Call < Limit)
            return;
        if (View.OutageDuring(operation) is not null)
            return;
        Checked();
        var since = WaitsSince(operation);
        var limit = Limit + (_resumes[operation.Client] ? DelaysOfResuming * View.Plan.Links.MeanDelay : default);
        var keys = ElementCalls.Sources(operation).Keys;
        foreach (var placement in View.Elements.Last.Values.Where(placement => keys.Contains(placement.Key)))
        {
            // The push was never acknowledged, and has gone with its leader.
            if (View.Boundaries.IsBeyond(placement.Written))
                continue;
            var from = placement.At > since ? placement.At : since;
            if ((placement.RemovedAt ?? View.Now) - from > limit)
                Fail($"{operation} waited although {placement.Written} was there from {placement.At}");
        }
    }

    // The survivors need the leader timeout to notice a failure.
    private TimeSpan WaitsSince(ClientOperation operation) => View.Machines.SelectMany(static m => m.Outages)
        .Select(outage => outage.From + TimeSpan.FromMilliseconds(View.Plan.Replica.LeaderTimeoutMs))
        .Append(operation.Call)
        .Append(operation.TroubledUntil)
        .Max();
}
