using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Engine;
using KvStore.Node.Replication;
using KvStore.Node.Store;

namespace KvStore.Node.Tests.Store;

/// <summary>
/// Two members may have this node's address: itself, and the process before it that the cluster has not removed yet.
/// </summary>
public sealed class PeerDirectoryTests
{
    [Fact]
    public async Task Of_two_members_at_its_address_a_node_takes_its_own_alone_for_itself()
    {
        var system = NewSystem();
        try
        {
            var member = Cluster.Get(system).SelfMember;
            var other = new UniqueAddress(member.Address, member.UniqueAddress.Uid + 1);
            var directory = new PeerDirectory(other, new ClusterLink(ActorEngine.Use(system), system.DeadLetters));

            directory.IsSelfAnew(member, current: other).ShouldBeFalse("this node goes on under the uid that it has");
            directory.IsSelfAnew(member, current: member.UniqueAddress).ShouldBeTrue("it has joined again");
            directory.BecomeAnew(member);
            directory.IsSelfAnew(member, current: member.UniqueAddress).ShouldBeFalse("that is known");
        }
        finally
        {
            await system.Terminate();
        }
    }

    [Fact]
    public async Task What_is_for_all_others_does_not_come_back_to_this_node()
    {
        var system = NewSystem();
        try
        {
            var received = new TaskCompletionSource<object>(TaskCreationOptions.RunContinuationsAsynchronously);
            var store = system.ActorOf(Props.Create(() => new Listener(received)), "store");
            var before = Cluster.Get(system).SelfMember;
            var self = new UniqueAddress(before.Address, before.UniqueAddress.Uid + 1);
            var directory = new PeerDirectory(self, new ClusterLink(ActorEngine.Use(system), store));
            directory.Add(before);

            directory.Broadcast(new RepairInvite(new IncarnationId(1)));
            store.Tell("told behind it");

            (await received.Task.WaitAsync(TimeSpan.FromSeconds(10))).ShouldBe("told behind it");
        }
        finally
        {
            await system.Terminate();
        }
    }

    private static ActorSystem NewSystem() => ActorSystem.Create("kvstore", ConfigurationFactory.ParseString(
        "akka.actor.provider = cluster, akka.loglevel = ERROR, akka.remote.dot-netty.tcp { hostname = \"127.0.0.1\", port = 0 }"));

    private sealed class Listener : UntypedActor
    {
        private readonly TaskCompletionSource<object> _received;

        public Listener(TaskCompletionSource<object> received) => _received = received;

        protected override void OnReceive(object message) => _received.TrySetResult(message);
    }
}
