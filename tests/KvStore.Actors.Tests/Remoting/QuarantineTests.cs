using KvStore.Actors.Event;
using KvStore.Actors.Membership;
using KvStore.Actors.Remoting;
using KvStore.Actors.Tests.Fixtures;

namespace KvStore.Actors.Tests.Remoting;

public sealed class QuarantineTests
{
    [Fact]
    public async Task What_a_removed_member_still_says_is_dropped_until_it_is_a_member_again()
    {
        // It leaves and its system lives on: one that was downed would be a member again by itself a second later.
        var nodes = await TestNode.StartCluster(2, "akka.coordinated-shutdown.terminate-actor-system = off");
        await using var a = nodes[0];
        await using var b = nodes[1];
        var events = a.Inbox();
        a.Cluster.Subscribe(events.Ref, typeof(ClusterEvent.MemberRemoved));
        var inbox = a.Inbox("inbox");
        var fromB = b.RefTo(a, "/user/inbox");
        (await inbox.NextAfter(() => fromB.Tell("hello", ActorRefs.NoSender))).ShouldBe("hello");
        a.Cluster.Leave(b.Address);
        await events.Until<ClusterEvent.MemberRemoved>();
        var counters = RemotingCounters.Of(a.System);
        await Eventually.Holds(() =>
        {
            fromB.Tell("ghost", ActorRefs.NoSender);
            return counters.Quarantined > 0;
        });
        // It is counted first, and said then.
        await Eventually.Holds(() => Warnings(a).Any(
            static text => text.Contains("is no longer in the cluster", StringComparison.Ordinal)));
        // The process lives on, and its membership begins anew under another number.
        ((TransportRemoting)((ActorSystemImpl)a.System).Remoting!).OnMember(new PeerIdentity(b.Address, 12345));
        // What was still under way when it became a member again is its word too.
        object heard;
        do
            heard = await inbox.NextAfter(() => fromB.Tell("back", ActorRefs.NoSender));
        while (heard is "hello" or "ghost");
        heard.ShouldBe("back");
        counters.QuarantinedConnections.ShouldBe(0);
    }

    [Fact]
    public async Task Of_two_nodes_with_one_address_the_one_that_answers_there_is_heard()
    {
        await using var a = TestNode.Start();
        await using var impostor = TestNode.Start();
        await using var b = TestNode.Start(port: impostor.Address.Port!.Value);
        b.System.ActorOf(Props.Create<EchoActor>(), "echo");
        impostor.Address.ShouldBe(b.Address);
        var inbox = a.Inbox("inbox");
        var echo = a.RefTo(b, "/user/echo");
        (await echo.Ask<string>("first", TestNode.Patience)).ShouldBe("first");
        var fromImpostor = impostor.RefTo(a, "/user/inbox");
        (await inbox.NextAfter(() => fromImpostor.Tell("claimed", ActorRefs.NoSender))).ShouldBe("claimed");
        // The claim makes this node dial again, and the answer settles it.
        var replies = a.Inbox();
        (await replies.NextAfter(() => echo.Tell("second", replies.Ref))).ShouldBe("second");
        var counters = RemotingCounters.Of(a.System);
        var before = counters.Quarantined + counters.QuarantinedConnections;
        await Eventually.Holds(() =>
        {
            fromImpostor.Tell("ignored", ActorRefs.NoSender);
            return counters.Quarantined + counters.QuarantinedConnections > before;
        });
        (await echo.Ask<string>("third", TestNode.Patience)).ShouldBe("third");
        // It is counted first, and said then; and not within seconds of another refusal.
        await Eventually.Holds(() =>
        {
            fromImpostor.Tell("ignored", ActorRefs.NoSender);
            return Warnings(a).Any(
                static text => text.Contains("that incarnation is no longer in the cluster", StringComparison.Ordinal)
                    || text.Contains("counts as dead", StringComparison.Ordinal));
        });
    }

    [Fact]
    public async Task A_process_whose_address_another_has_taken_is_refused()
    {
        await using var a = TestNode.Start();
        await using var late = TestNode.Start();
        var uid = ((TransportRemoting)((ActorSystemImpl)late.System).Remoting!).Uid;
        var remoting = (ITransportHandler)((ActorSystemImpl)a.System).Remoting!;
        remoting.OnConnected(new PeerIdentity(late.Address, uid), Channel.Data, inbound: false);
        remoting.OnConnected(new PeerIdentity(late.Address, ~uid), Channel.Data, inbound: false);
        late.RefTo(a, "/user/x").Tell("late", ActorRefs.NoSender);
        await Eventually.Holds(() => Warnings(a).Length > 0);
        RemotingCounters.Of(a.System).QuarantinedConnections.ShouldBe(1);
        RemotingCounters.Of(a.System).Refused.ShouldBe(1);
        Warnings(a).ShouldContain(static text => text.Contains("counts as dead", StringComparison.Ordinal));
    }

    private static string[] Warnings(TestNode node) =>
        [.. node.Log.Events.OfType<Warning>().Select(static e => e.Message.ToString()!)];
}
