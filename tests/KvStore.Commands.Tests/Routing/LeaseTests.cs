using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Routing;

/// <summary>Requests that reach their node late, because it was paused or the network held them.</summary>
public sealed class LeaseTests : RoutingSpec
{
    [Fact]
    public void A_write_that_was_given_up_does_not_run_after_a_later_one()
    {
        Client.Lines("CONSISTENCY one");
        var host = HostOfClient();
        var (node, late) = (host.Replica.Incarnation, new List<PeerMessage>());
        Groups.Paused = host;
        Groups.Net.Loses = (from, to, message) =>
        {
            if (to == node && message is LinkSegment)
                late.Add(message);
            return from == node || to == node;
        };
        Client.Lines($"SET {Far} 1").ShouldStartWith("ERR TIMEOUT");
        Client.Lines($"SET {Far} 2").ShouldBe("OK");

        Groups.Net.Loses = static (_, _, _) => false;
        late.ForEach(message => host.Turn(() => host.Receive(message)));
        Groups.Paused = null;
        Groups.Run(2_000);
        Groups.Connect("g2-1").Lines($"GET {Far}").ShouldBe("2");
    }

    [Fact]
    public void A_request_whose_lease_has_run_out_runs_once_its_caller_renews_it()
    {
        var host = HostOfClient();
        Groups.Delays = (to, message) => to == host.Replica && message is LinkSegment;
        Client.Begin($"SET {Far} 1");
        Groups.Run(3_000);
        Groups.Delays = static (_, _) => false;
        Client.AwaitLines().ShouldBe("OK");
    }

    [Fact]
    public void A_write_on_a_link_that_never_had_a_lease_goes_to_another_node()
    {
        // The other two are a majority.
        using var groups = new TestGroups(replicas: 3);
        var client = groups.Connect("g1-2").Begin($"SET {groups.KeyOf("g2")} 1");
        var node = groups.Net.UnderWay.FindLast(static sent => sent.Message is LinkSegment).To;
        groups.Net.Crash(groups.Hosts.Single(host => host.Replica.Incarnation == node).Replica);
        client.AwaitLines().ShouldBe("OK");
    }
}
