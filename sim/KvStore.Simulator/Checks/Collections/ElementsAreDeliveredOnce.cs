using KvStore.Core.Replication.Messages;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Ledgers;
using KvStore.Simulator.Linearizability;

namespace KvStore.Simulator.Checks.Collections;

/// <summary>
/// Under all faults, an element is stored and delivered only if a client pushed it to that key, a push runs once, and
/// no two elements share a list position or a stream entry's name. An element that is pushed in a
/// <see cref="StablePeriod"/> is not delivered twice in it. Consumer groups of one name that different leaders created
/// count separately, because the later one replaces the other whenever it merges in. It also fills
/// <see cref="RunView.Elements"/>.
/// </summary>
internal sealed class ElementsAreDeliveredOnce(RunView view) : Invariant(view)
{
    // The generation is that of the consumer group, and 0 for a pop.
    private readonly Dictionary<(string Key, string Element), List<(UInt128 Generation, ClientOperation By)>>
        _delivered = [];

    private readonly Dictionary<(string Key, string Id, string Consumer), UInt128> _pendingIn = [];

    public override string Name => "elements are delivered once";

    public override bool Applies => View.Plan.Workload.Collections;

    public override void OnMerged(Written written) => Omit(MergedWrites);

    public override void OnAccepted(Written written)
    {
        if (written.Kind == RecordKind.Value && GroupMember.PendingIdOf(written) is { } id)
        {
            var (consumer, generation) = GroupMember.OwnerOf(written);
            _pendingIn[(Covering.KeyOf(written.Key), id, consumer)] = generation;
        }
        Omit(ElementCalls.OmissionOf(Covering.KeyOf(written.Key)));
        var earlier = View.Elements.At(written.Key);
        if (written.Kind == RecordKind.Deleted && earlier is not null)
            earlier.RemovedAt ??= View.Now;
        if (ElementLedger.PlacementOf(written, View.Now) is not { } placement)
            return;
        var pusher = CheckPushed(placement.Key, placement.Element, written);
        // The successor runs the request, since it has gone on without the first run.
        if (pusher.Reply is null && View.Elements.First(placement.Element) is { } first
            && View.Boundaries.IsBeyond(first.Written))
            View.Elements.Forget(placement.Element);
        if (!CollectionCommands.IsMoved(placement.Key) && View.Elements.Last.ContainsKey(placement.Element))
            Fail($"a push ran twice: {pusher}");
        if (earlier is not null && !View.Boundaries.IsBeyond(earlier.Written))
            Fail($"two elements have one name: {earlier.Written} and {written}");
        View.Elements.Add(placement);
    }

    public override void OnReturned(ClientOperation operation)
    {
        foreach (var pushed in ElementCalls.Pushed(operation))
        {
            var isStored = View.Elements.Last.TryGetValue(ValueText.LastNumber(pushed)!.Value, out var stored);
            // The successor answers without a run beyond the boundary.
            if (isStored && operation.Outcome == Outcome.Failed && !View.Boundaries.IsBeyond(stored!.Written))
                Fail($"a refused push was stored: {operation}");
            if (!isStored && operation.Outcome == Outcome.Ok)
                Fail($"an acknowledged push is in no mutation: {operation}");
        }
        foreach (var (key, element) in ElementCalls.Delivered(operation))
        {
            var pusher = CheckPushed(key, ValueText.LastNumber(element) ?? 0, operation);
            if (!ElementCalls.Pushed(pusher).Contains(element))
                Fail($"{operation} has a damaged element of {pusher}");
            if (NoteDelivery(key, element, operation) is { } earlier
                && View.Periods.Current is { } period
                && pusher.Call >= period.From)
                Fail($"an element was delivered twice: {earlier} and {operation}");
            Checked();
        }
    }

    public override void AtEnd() => View.Periods.ReportGapsTo(this);

    // Returns the earlier delivery that this one repeats, if any.
    private ClientOperation? NoteDelivery(string key, string element, ClientOperation operation)
    {
        var generation = GenerationOf(key, element, operation);
        if (!_delivered.TryGetValue((key, element), out var deliveries))
            _delivered[(key, element)] = deliveries = [];
        var repeated = deliveries.Find(d => d.Generation == generation || HasCreatedGroup(key, d.By.Return)).By;
        deliveries.Add((generation, operation));
        return repeated;
    }

    private UInt128 GenerationOf(string key, string element, ClientOperation operation)
    {
        if (operation.Arguments is not ["XREADGROUP", .., var consumer, "COUNT", _, "STREAMS", _, _])
            return 0;
        var entry = operation.Reply!.Items[0].Items[1].Items.First(e => ElementCalls.ElementOf(e) == element);
        return _pendingIn.GetValueOrDefault((key, entry.Items[0].ToString(), consumer));
    }

    // A leader that has the group must refuse that, so it explains no second generation.
    private bool HasCreatedGroup(string key, TimeSpan? since) => View.History.Operations.Any(
        o => o is { Arguments: ["XGROUP", "CREATE", var of, ..], Outcome: Outcome.Ok } && of == key && o.Call > since);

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
