using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Engine;
using KvStore.Node.Replication;
using KvStore.Node.Store;

namespace KvStore.Node.Tests.Store;

/// <summary>
/// Two members may have this node's address: itself, and the process before it that the cluster has not removed yet.
/// </summary>
public sealed class PeerDirectoryTests() : TestKit(
    NodeFixture.Configuration("akka.coordinated-shutdown.run-by-actor-system-terminate = off"), "kvstore")
{
    [Fact]
    public void Of_two_members_at_its_address_a_node_takes_its_own_alone_for_itself()
    {
        var member = Cluster.Get(Sys).SelfMember;
        var other = new UniqueAddress(member.Address, member.UniqueAddress.Uid + 1);
        var directory = new PeerDirectory(other, new ClusterLink(ActorEngine.Use(Sys), Sys.DeadLetters));

        directory.IsSelfAnew(member, current: other).ShouldBeFalse("this node goes on under the uid that it has");
        directory.IsSelfAnew(member, current: member.UniqueAddress).ShouldBeTrue("it has joined again");
        directory.BecomeAnew(member);
        directory.IsSelfAnew(member, current: member.UniqueAddress).ShouldBeFalse("that is known");
    }

    [Fact]
    public async Task What_is_for_all_others_does_not_come_back_to_this_node()
    {
        var before = Cluster.Get(Sys).SelfMember;
        var self = new UniqueAddress(before.Address, before.UniqueAddress.Uid + 1);
        var directory = new PeerDirectory(self, new ClusterLink(ActorEngine.Use(Sys), TestActor));
        directory.Add(before);

        directory.Broadcast(new RepairInvite(new IncarnationId(1)));
        TestActor.Tell("told after it");
        await ExpectMsgAsync("told after it");
    }
}
