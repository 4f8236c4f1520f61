using KvStore.Core.Replication.Context;

namespace KvStore.Core.Tests.Sharding;

[Trait("Category", "Gate")]
public sealed class ReturningAcceptorTests
{
    [Fact]
    public void A_forgotten_acceptor_stays_one_and_completes_a_majority_when_it_returns()
    {
        using var cluster = new GroupCluster(
            groups: 2, settings: new ReplicaSettings { Durable = true, ForgetAfterMs = 15_000 });
        var followers = cluster.Of("g1").Where(static r => !r.Leadership.IsLeading).ToList();
        var restart = cluster.Crash(followers[0]);
        cluster.Net.Run(20_000);
        followers[1].Status.Registry.ReservedVotes.ShouldHaveSingleItem();
        cluster.Map.Acceptors.Count.ShouldBe(3);

        cluster.Crash(followers[1]);
        restart();
        cluster.Net.Run(5_000);
        cluster.Plan();
        cluster.Net.Run(2_000);

        cluster.Map.Plan.Number.ShouldBe(1);
    }
}
