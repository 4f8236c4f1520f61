using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Replication.Consensus;
using KvStore.Core.Tests.Replication.Tombstones;

namespace KvStore.Core.Tests.Replication.Lifecycle;

/// <summary>A copy of n1's folder, from when it was alone, runs apart with a non-voter, and meets n2 and n3.</summary>
public sealed class OldCopyTests
{
    // At protocol 21 the copy takes a term of its own, and that fork rules out its witnesses anyway.
    [Theory]
    [InlineData(10, true, false)]
    [InlineData(10, true, true)]
    [InlineData(10, false, true)]
    [InlineData(0, false, true)]
    [InlineData(10, true, false, true)]
    [InlineData(10, true, false, false, ProtocolVersion.Oldest)]
    [InlineData(10, true, true, false, ProtocolVersion.Oldest)]
    [InlineData(10, false, true, false, ProtocolVersion.Oldest)]
    [InlineData(0, false, true, false, ProtocolVersion.Oldest)]
    [InlineData(10, true, false, true, ProtocolVersion.Oldest)]
    public void The_majority_keeps_its_data_and_commits_while_an_operator_is_asked(
        int realCommits, bool commits, bool deletes, bool isMajorityBusy = false,
        byte protocol = ProtocolVersion.Newest)
    {
        using var cluster = CollectionTests.Started(1, new() { NewestProtocol = protocol }, durable: true);
        var (first, client) = (cluster.Replicas[0], new QuorumClient(cluster));
        cluster.Write(first, "old", 1);
        var folder = cluster.Written(first).ToList();
        Replica[] majority = [cluster.Start("n2"), cluster.Start("n3")];
        cluster.Run(10_000);
        cluster.Kill(first);
        cluster.Turn(majority[0], static r => ReplicaCluster.Set(r, "k", "real"));
        for (var i = 0; i < realCommits; i++)
            client.Set(majority[0], "k", "real").ShouldBe("OK");
        cluster.RestoreCopy(first.Incarnation, folder);
        cluster.Loses = (from, to, _) =>
            majority.Any(r => r.Incarnation == from) != majority.Any(r => r.Incarnation == to);
        var apart = StartApart(cluster, first.Incarnation);
        if (commits)
            client.Set(apart[0], "k", "copy").ShouldBe("OK");
        cluster.Run(1_000);
        if (isMajorityBusy)
            client.Set(majority[0], "k", "real").ShouldBe("OK");
        if (deletes)
            cluster.Turn(apart[0], static r => r.Writes.Delete("old:0"u8));
        cluster.Run(5_000);

        cluster.Loses = static (_, _, _) => false;
        foreach (var (one, other) in apart.SelectMany(one => majority.Select(other => (one, other))))
            cluster.Introduce(one, other);
        cluster.Run(10_000);

        majority.ShouldAllBe(static r => r.Status.Counters.Rebuilds == 0);
        majority[0].Administration.Rival.ShouldNotBeNull().IsPreferred.ShouldBeFalse();
        client.Get(majority[0], "k").ShouldBe("real");
        cluster.Turn(majority[0], static r => r.Administration.KeepGeneration().ShouldBeNull());
        cluster.Run(15_000);
        client.Get(apart[0], "k").ShouldBe("real");
        cluster.Replicas.ShouldAllBe(static r => r.Ready && r.Administration.Rival == null);
        cluster.CheckIdentical();
    }

    [Fact]
    public void A_forgotten_copy_sets_aside_the_writes_below_a_watermark_that_only_it_has()
    {
        using var cluster = CollectionTests.Started(1, new() { ForgetAfterMs = 10_000 }, durable: true);
        var first = cluster.Replicas[0];
        cluster.Write(first, "old", 1);
        var folder = cluster.Written(first).ToList();
        Replica[] majority = [cluster.Start("n2"), cluster.Start("n3")];
        cluster.Run(10_000);
        cluster.Kill(first);
        cluster.RestoreCopy(first.Incarnation, folder);
        cluster.Run(20_000);
        majority[0].Status.Counters.ForgottenByVote.ShouldBe(1);
        var copy = cluster.StartAgain(first.Incarnation);
        cluster.Turn(copy, static r => r.MemberUp(r.Member));
        cluster.Run(5_000);
        cluster.Turn(copy, static r => ReplicaCluster.Set(r, "weak", "v"));
        cluster.Turn(copy, static r => r.Writes.Delete("old:0"u8));
        cluster.Run(5_000);
        copy.Status.CollectedClock.ShouldBeGreaterThan(0UL);

        cluster.Join(copy);
        cluster.Run(10_000);

        cluster.SetAside(copy).ShouldHaveSingleItem().Keys.ShouldBe(["weak"]);
        cluster.CheckIdentical();
    }

    private static Replica[] StartApart(ReplicaCluster cluster, IncarnationId stopped)
    {
        var copy = cluster.StartAgain(stopped);
        cluster.Told = static settings => settings with { TakesVote = false };
        Replica[] apart = [copy, cluster.StartUnseen("n4")];
        cluster.Introduce(copy, apart[1]);
        foreach (var replica in apart)
            cluster.Turn(replica, static r => r.MemberUp(r.Member));
        cluster.Run(5_000);
        return apart;
    }
}
