using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Cluster;

/// <summary>Subscribes to membership events in a store's place, and passes them on in order, possibly late.</summary>
internal sealed class LateEvents(IActorRef store, EventQueue queue, Lifetime process) : UntypedActor
{
    private TimeSpan _heldUntil;

    protected override void OnReceive(object message)
    {
        if (message is HoldUntil hold && hold.Time > _heldUntil)
            _heldUntil = hold.Time;
        if (message is not (ClusterEvent.IMemberEvent or ClusterEvent.IReachabilityEvent))
            return;
        var delay = _heldUntil > queue.Now ? _heldUntil - queue.Now : TimeSpan.Zero;
        queue.After(delay, () => store.Tell(message, ActorRefs.NoSender), process);
    }

    /// <summary>No event is passed on before this simulated time.</summary>
    internal sealed record HoldUntil(TimeSpan Time);
}
