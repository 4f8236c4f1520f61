using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Cluster;

/// <summary>At protocol 20, each side of a partition has a leader.</summary>
public sealed class Protocol20SentinelTests() : SentinelSpec(new() { NewestProtocol = ProtocolVersion.Oldest })
{
    [Fact]
    public void A_follower_that_is_cut_off_leads_itself_but_announces_no_switch()
    {
        var listener = Listen("n3", "SUBSCRIBE +switch-master");
        Isolate("n3");
        Pass(5_000);

        Nodes["n3"].Replica.Leadership.IsLeading.ShouldBeTrue();
        Sentinel("n3").Lines(Address).ShouldBe("n1 6100");
        Sentinel("n3").Lines("SENTINEL ckquorum shop").ShouldContain("NOQUORUM 1 usable");
        Heal();
        Pass(2_000);
        listener.TakePushes().ShouldBeEmpty();
    }
}
