using KvStore.Core.Tests.Replication.Tombstones;

namespace KvStore.Core.Tests.Replication.Lifecycle;

/// <summary>A node joins one that the rest of the cluster forgets meanwhile.</summary>
public sealed class ForgottenDonorTests
{
    [Fact]
    public void The_writes_of_the_joiner_are_set_aside()
    {
        using var cluster = CollectionTests.Started(3, durable: true);
        cluster.Write(cluster.Replicas[0], "old", 10);
        var (stopped, majority) = (cluster.Replicas[0].Incarnation, cluster.Replicas.Skip(1).ToList());
        cluster.Kill(cluster.Replicas[0]);
        var (donor, joiner) = (cluster.StartAgain(stopped), cluster.StartUnseen());
        cluster.Loses = (from, to, _) =>
            majority.Exists(r => r.Incarnation == from) != majority.Exists(r => r.Incarnation == to);
        cluster.Introduce(donor, joiner);
        cluster.Turn(donor, static r => r.MemberUp(r.Member));
        cluster.Turn(joiner, static r => r.MemberUp(r.Member));
        cluster.Run(5_000);
        cluster.Write(joiner, "joiner", 100);
        cluster.Turn(majority[0], static r => r.Administration.Forget("n1").ShouldBeNull());
        cluster.Run(2_000);

        cluster.Loses = static (_, _, _) => false;
        cluster.Join(donor);
        cluster.Join(joiner);
        cluster.Run(20_000);

        cluster.ShouldAllServe("old", 10);
        cluster.ShouldHaveSetAside(joiner, "joiner", 100);
    }
}
