using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Ledgers;

namespace KvStore.Simulator.Checks.Leading;

/// <summary>
/// No request runs twice, on one leader or on two. Clients send each value once, so only one mutation may end with it.
/// </summary>
internal sealed class RequestsRunOnce(RunView view) : Invariant(view)
{
    public override string Name => "requests run once";

    public override void OnAccepted(Written written)
    {
        // A move repeats an element, so collections have a check of their own.
        if (View.Plan.Workload.Collections)
            return;
        // A new expiry may repeat the value.
        if (!View.Plan.Workload.UsesLeader || written.Key.StartsWith(LeaderCommands.Lease, StringComparison.Ordinal))
            return;
        if (ValueText.LastNumber(written.Value) is { } number
            && View.Values.MutationOf(number) is { } first
            && first.Version != written.Version)
            Fail($"{View.Values.WriterOf(number)} ran twice: {first} and {written}");
    }
}
