using KvStore.Core.Replication.Messages;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Ledgers;
using KvStore.Simulator.Linearizability;

namespace KvStore.Simulator.Checks.Collections;

/// <summary>
/// Under all faults, an element is stored and delivered only if a client pushed it to that key, a push runs once, and
/// no two elements share a list position or a stream entry's name. An element that is pushed in a
/// <see cref="StablePeriod"/> is not delivered twice in it. It also fills <see cref="RunView.Elements"/>.
/// </summary>
internal sealed class ElementsAreDeliveredOnce(RunView view) : Invariant(view)
{
    private readonly Dictionary<(string Key, string Element), ClientOperation> _delivered = [];

    public override string Name => "elements are delivered once";

    public override bool Applies => View.Plan.Workload.Collections;

    public override void OnAccepted(Written written)
    {
        var earlier = View.Elements.At(written.Key);
        if (written.Kind == RecordKind.Deleted && earlier is not null)
            earlier.RemovedAt ??= View.Now;
        if (ElementLedger.PlacementOf(written, View.Now) is not { } placement)
            return;
        var pusher = CheckPushed(placement.Key, placement.Element, written);
        if (!CollectionCommands.IsMoved(placement.Key) && View.Elements.Last.ContainsKey(placement.Element))
            Fail($"a push ran twice: {pusher}");
        if (earlier is not null)
            Fail($"two elements have one name: {earlier.Written} and {written}");
        View.Elements.Add(placement);
    }

    public override void OnReturned(ClientOperation operation)
    {
        foreach (var pushed in ElementCalls.Pushed(operation))
        {
            var isStored = View.Elements.Last.ContainsKey(ValueText.LastNumber(pushed)!.Value);
            if (isStored && operation.Outcome == Outcome.Failed)
                Fail($"a refused push was stored: {operation}");
            if (!isStored && operation.Outcome == Outcome.Ok)
                Fail($"an acknowledged push is in no mutation: {operation}");
        }
        foreach (var (key, element) in ElementCalls.Delivered(operation))
        {
            var pusher = CheckPushed(key, ValueText.LastNumber(element) ?? 0, operation);
            if (!ElementCalls.Pushed(pusher).Contains(element))
                Fail($"{operation} has a damaged element of {pusher}");
            if (!_delivered.TryAdd((key, element), operation)
                && View.Periods.Current is { } period
                && pusher.Call >= period.From)
                Fail($"an element was delivered twice: {_delivered[(key, element)]} and {operation}");
            Checked();
        }
    }

    public override void AtEnd() => Excuse(View.Forks.Cause);

    private ClientOperation CheckPushed(string key, long element, object where)
    {
        var pusher = View.Elements.PusherOf(element);
        if (pusher is null || pusher.Outcome == Outcome.Failed)
            Fail($"{where} has an element that was never pushed, or was refused: {pusher}");
        if (key != pusher.Arguments[1] && !CollectionCommands.IsMoved(key))
            Fail($"{where} has an element of another key: {pusher}");
        return pusher;
    }
}
