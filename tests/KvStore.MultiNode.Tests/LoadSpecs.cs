namespace KvStore.MultiNode.Tests;

[Trait("Category", "Gate")]
public sealed class LoadSpecs : ClusterSpec
{
    // A node delivers to the store and the cluster's own actors only, unless it is told otherwise.
    private const string AnyReceiver = "akka.remote.untrusted-mode = off";

    private static readonly string Payload = new('x', 1_000);

    [Fact]
    public async Task A_flood_of_data_does_not_starve_heartbeats()
    {
        var nodes = await StartClusterAsync(2, AnyReceiver);
        var (receiver, remote) = CreateRemoteProbe(nodes[0], nodes[1]);
        receiver.IgnoreMessages(static message => Payload.Equals(message));
        var unreachable = await SubscribeAsync<ClusterEvent.UnreachableMember>(nodes[0]);

        // Longer than the failure detector waits, and in portions that are awaited, so that no buffer overflows.
        var longEnough = Task.Delay(TimeSpan.FromSeconds(3));
        while (!longEnough.IsCompleted)
        {
            for (var i = 0; i < 2_000; i++)
                remote.Tell(Payload, ActorRefs.NoSender);
            remote.Tell("flushed", ActorRefs.NoSender);
            await receiver.ExpectMsgAsync("flushed");
        }
        unreachable.HasMessages.ShouldBeFalse();
    }

    [Fact]
    public async Task A_slow_link_keeps_its_order_and_loses_nothing()
    {
        var nodes = await StartClusterAsync(2, AnyReceiver);
        var (receiver, remote) = CreateRemoteProbe(nodes[0], nodes[1]);
        nodes[1].Proxy.Throttle(nodes[0].Proxy, bytesPerSecond: 40_000);
        for (var i = 0; i < 40; i++)
            remote.Tell(i + Payload, ActorRefs.NoSender);
        for (var i = 0; i < 40; i++)
            await receiver.ExpectMsgAsync(i + Payload);
    }

    private (TestProbe Probe, ActorSelection Remote) CreateRemoteProbe(SpecNode from, SpecNode to)
    {
        var probe = CreateTestProbe(to.MemberSystem);
        return (probe, from.MemberSystem.ActorSelection(to.Address + probe.Ref.Path.ToStringWithoutAddress()));
    }
}
