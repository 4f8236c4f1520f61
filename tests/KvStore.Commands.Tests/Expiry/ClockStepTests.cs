using KvStore.Core.TestKit;

namespace KvStore.Commands.Tests.Expiry;

/// <summary>Commands on a node whose wall clock has stepped ten minutes forward.</summary>
public sealed class ClockStepTests
{
    private const long StepMs = 600_000;

    [Theory]
    [InlineData("SET k v EX 100")]
    [InlineData("SETEX k 100 v")]
    [InlineData("SET k v\nEXPIRE k 100")]
    [InlineData("SET k v\nPEXPIRE k 100000")]
    [InlineData("SET k v\nGETEX k EX 100")]
    public void A_time_to_live_is_kept_when_the_step_is_followed_later(string commands)
    {
        using var cluster = Stepped(nodes: 1, out var store);
        store.Send(commands + "\n");
        store.Send("TTL k\n").ShouldBe("100\n");
        cluster.Run(70_000);
        store.Send("TTL k\nEXISTS lock\n").ShouldBe("30\n0\n");
    }

    [Fact]
    public void A_lock_stays_held_and_a_time_to_live_of_zero_deletes()
    {
        using var cluster = Stepped(nodes: 1, out var store);
        store.Send("TTL lock\n").ShouldBe("59\n", "it ends when the step is followed");
        store.Send("SET lock other NX\nEXPIRE lock 0\nEXISTS lock\n").ShouldBe("(nil)\n1\n0\n");
    }

    [Fact]
    public void A_node_that_its_peers_contradict_does_not_back_up()
    {
        using var cluster = Stepped(nodes: 3, out var store);
        store.Send("KVDATA EXPORT 0\n").ShouldContain(
            "MISCONF this node does not back up, because its clock is 600 s ahead of its peers' time");
    }

    private static ReplicaCluster Stepped(int nodes, out TestStore store)
    {
        var cluster = new ReplicaCluster(nodes) { NowMs = TestStore.StartMs };
        cluster.Run(5_000);
        store = new TestStore(replica: cluster.Replicas[0]);
        store.Send("SET lock mine EX 300\n");
        cluster.StepMs[store.Replica] = StepMs;
        cluster.Run(1_000);
        return cluster;
    }
}
