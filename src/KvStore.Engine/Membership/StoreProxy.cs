namespace KvStore.Engine.Membership;

/// <summary>
/// Stands at the store's path, <c>/user/node/store</c>, in the actor system of a membership, since only an actor of
/// that system has an address in the cluster. It forwards the messages of other members to the store.
/// </summary>
/// <param name="store">Returns the store; null until that has started.</param>
internal sealed class StoreProxy(Func<IActorRef?> store) : UntypedActor
{
    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly MemberAddresses _members = new();

    /// <summary>The actor to start as <c>/user/node</c>. It starts the proxy, and passes it to the source.</summary>
    public static Props ParentProps(Func<IActorRef?> store, TaskCompletionSource<IActorRef> started) =>
        Props.Create(() => new Parent(store, started));

    // The store's own publications come back with a local sender, and are dropped like those of strangers.
    protected override void OnReceive(object message)
    {
        if (_members.Contains(_cluster, Sender.Path.Address))
            store()?.Forward(message);
    }

    private sealed class Parent(Func<IActorRef?> store, TaskCompletionSource<IActorRef> started) : UntypedActor
    {
        protected override void PreStart() =>
            started.TrySetResult(Context.ActorOf(Props.Create(() => new StoreProxy(store)), "store"));

        protected override void PostStop() =>
            started.TrySetException(new InvalidOperationException("the actor system has terminated at its start"));

        protected override void OnReceive(object message) => Unhandled(message);
    }
}
