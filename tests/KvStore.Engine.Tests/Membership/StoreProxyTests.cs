using KvStore.Engine.Membership;
using KvStore.Hocon;

namespace KvStore.Engine.Tests.Membership;

/// <summary>The proxy of a one-node cluster, with the test actor as its store. Only a sender's path counts.</summary>
public sealed class StoreProxyTests() : TestKit(ActorEngine.Defaults(HoconObject.Empty).Render() + Settings)
{
    private const string Settings = """
        akka.loglevel = ERROR
        akka.actor.provider = cluster
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
        akka.test.single-expect-default = 30s
        """;

    private Cluster Cluster => Cluster.Get(Sys);

    [Fact]
    public async Task A_message_of_a_member_reaches_the_store_with_its_sender()
    {
        var proxy = await StartProxyAsync(() => TestActor);
        await JoinAsync();
        var member = new StoreAt(Cluster.SelfAddress);
        proxy.Tell("mutation", member);
        await ExpectMsgAsync("mutation");
        LastSender.ShouldBeSameAs(member);
    }

    [Fact]
    public async Task Messages_of_non_members_and_the_stores_own_publications_are_dropped()
    {
        var proxy = await StartProxyAsync(() => TestActor);
        await JoinAsync();
        proxy.Tell("of a stranger", new StoreAt(Cluster.SelfAddress.WithHost("127.0.0.2")));
        proxy.Tell("own publication", proxy);
        proxy.Tell("anonymous", ActorRefs.NoSender);
        proxy.Tell("of a member", new StoreAt(Cluster.SelfAddress));
        await ExpectMsgAsync("of a member");
    }

    [Fact]
    public async Task A_message_that_comes_before_the_store_has_started_is_dropped()
    {
        var stores = new Queue<IActorRef?>([null, TestActor]);
        var proxy = await StartProxyAsync(stores.Dequeue);
        await JoinAsync();
        proxy.Tell("early", new StoreAt(Cluster.SelfAddress));
        proxy.Tell("in time", new StoreAt(Cluster.SelfAddress));
        await ExpectMsgAsync("in time");
    }

    private async Task<IActorRef> StartProxyAsync(Func<IActorRef?> store)
    {
        var started = new TaskCompletionSource<IActorRef>(TaskCreationOptions.RunContinuationsAsynchronously);
        Sys.ActorOf(StoreProxy.ParentProps(store, started), "node");
        var proxy = await started.Task.WaitAsync(RemainingOrDefault);
        proxy.Path.ToStringWithoutAddress().ShouldBe("/user/node/store");
        return proxy;
    }

    private Task JoinAsync()
    {
        Cluster.Join(Cluster.SelfAddress);
        return AwaitAssertAsync(() => Cluster.State.Members.ShouldHaveSingleItem());
    }

    private sealed class StoreAt(Address address) : MinimalActorRef
    {
        public override ActorPath Path { get; } = new RootActorPath(address) / "user" / "node" / "store";

        public override IActorRefProvider Provider => throw new NotSupportedException();
    }
}
