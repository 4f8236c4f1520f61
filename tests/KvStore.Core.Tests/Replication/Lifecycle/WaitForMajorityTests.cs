using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Replication.Tombstones;

namespace KvStore.Core.Tests.Replication.Lifecycle;

/// <summary><c>kv.cluster.wait-for-majority</c>.</summary>
public sealed class WaitForMajorityTests
{
    private static readonly ReplicaSettings Waiting =
        new() { WaitsForMajority = true, LeastVoters = 3, Durable = true };

    [Fact]
    public void Only_a_majority_of_the_voters_founds_a_database()
    {
        using var cluster = new ReplicaCluster(1, Waiting);
        cluster.Run(60_000);
        cluster.Replicas[0].Ready.ShouldBeFalse();
        cluster.Replicas[0].Administration.AwaitedMajority.ShouldNotBeNull().ShouldContain(
            "a majority of 3 voters and sees 1");

        cluster.Start();
        cluster.Run(3_000);

        cluster.Replicas.ShouldAllBe(static r => r.Ready && r.Administration.AwaitedMajority == null);
    }

    [Fact]
    public void Without_founders_empty_nodes_wait_for_their_dead_donor()
    {
        using var cluster = CollectionTests.Started(1, Waiting with { LeastVoters = 1 }, durable: true);
        var donor = cluster.Replicas[0];
        cluster.Write(donor, "old", 10);
        cluster.Told = static settings => settings with { MayFoundDatabase = false };
        cluster.Loses = static (_, _, message) => message is TransferChunk;
        cluster.Start();
        cluster.Start();
        cluster.Run(1_500);

        cluster.Kill(donor);
        cluster.Loses = static (_, _, _) => false;
        cluster.Run(60_000);
        cluster.Replicas.ShouldAllBe(static r => !r.Ready && r.Administration.AwaitsCompleteCopy);

        cluster.Restart(donor.Incarnation);
        cluster.Run(10_000);
        cluster.ShouldAllServe("old", 10);
    }

    [Fact]
    public void Without_founders_only_a_group_without_slots_starts_empty()
    {
        using var cluster = CollectionTests.Started(1, Waiting with { LeastVoters = 1 }, durable: true);
        var owner = cluster.Replicas[0];
        cluster.Told = static settings => settings with { MayFoundDatabase = false, Group = new() { Name = "g2" } };
        var added = cluster.Start();
        cluster.Run(5_000);
        added.Ready.ShouldBeTrue();

        cluster.Kill(owner);
        cluster.Told = static settings => settings with { MayFoundDatabase = false };
        var empty = cluster.Start();
        cluster.Run(60_000);
        empty.Administration.AwaitsCompleteCopy.ShouldBeTrue();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_restarted_majority_does_not_wait_for_a_dead_member(bool wasHeard)
    {
        using var cluster = CollectionTests.Started(3, Waiting, durable: true);
        var replicas = cluster.Replicas;
        cluster.Write(replicas[0], "old", 10);
        cluster.Run(3_000);
        cluster.Kill(replicas[1]);
        cluster.Kill(replicas[2]);
        cluster.Write(replicas[0], "lost", 1);
        cluster.Loses = (from, _, sent) => from == replicas[0].Incarnation && !(wasHeard && sent is ReplicaStatus);
        cluster.Restart(replicas[1].Incarnation);
        cluster.Restart(replicas[2].Incarnation);
        cluster.Run(500);

        cluster.Crash(replicas[0]);
        cluster.Run(3_000);

        cluster.ShouldAllServe("old", 10);
    }

    [Fact]
    public void A_single_node_with_one_voter_serves()
    {
        using var cluster = new ReplicaCluster(1, Waiting with { LeastVoters = 1 });
        cluster.Run(1_000);
        cluster.Replicas[0].Ready.ShouldBeTrue();
    }

    [Theory]
    [InlineData(3)]
    [InlineData(1)]
    public void A_restarted_node_does_not_serve_until_it_has_found_its_cluster(int voters)
    {
        using var cluster = CollectionTests.Started(3, Waiting with { LeastVoters = voters }, durable: true);
        cluster.Write(cluster.Replicas[0], "old", 10);
        var stopped = cluster.StopAll();

        var first = cluster.Restart(stopped[0]);
        cluster.Run(60_000);
        first.Ready.ShouldBeFalse();

        cluster.Restart(stopped[1]);
        cluster.Run(5_000);
        cluster.ShouldAllServe("old", 10);
    }

    [Fact]
    public void A_node_without_a_vote_makes_no_majority()
    {
        using var cluster = CollectionTests.Started(3, Waiting, durable: true);
        cluster.Told = static settings => settings with { TakesVote = false };
        var learner = cluster.Start();
        cluster.Run(3_000);
        var (voter, withoutVote) = (cluster.Replicas[0].Incarnation, learner.Incarnation);
        cluster.StopAll();

        cluster.Restart(voter);
        cluster.Restart(withoutVote);
        cluster.Run(60_000);

        cluster.Replicas.ShouldAllBe(static r => !r.Ready);
    }

    [Fact]
    public void Two_of_three_nodes_start_although_one_had_not_taken_its_vote_yet()
    {
        using var cluster = CollectionTests.Started(2, Waiting, durable: true);
        cluster.Told = static settings => settings with { TakesVote = false };
        var learner = cluster.Start();
        cluster.Run(3_000);
        var (voter, withoutVote) = (cluster.Replicas[0].Incarnation, learner.Incarnation);
        cluster.StopAll();

        cluster.Restart(voter);
        cluster.Restart(withoutVote);
        cluster.Run(60_000);

        cluster.Replicas.Select(static r => r.Ready).ShouldBe([true, true]);
    }

    [Fact]
    public void A_node_on_a_replaced_disk_waits_and_then_loads_the_database()
    {
        using var cluster = CollectionTests.Started(3, Waiting, durable: true);
        cluster.Write(cluster.Replicas[0], "old", 10);
        var stopped = cluster.StopAll();
        var replaced = cluster.Start("n1");
        cluster.Run(60_000);

        cluster.Restart(stopped[1]);
        cluster.Run(5_000);

        cluster.ShouldAllServe("old", 10);
        replaced.Status.Counters.Rebuilds.ShouldBe(0);
    }

    [Fact]
    public void A_majority_with_half_a_transfer_founds_nothing_while_a_voter_is_absent()
    {
        using var cluster = CollectionTests.Started(2, Waiting with { MessageBytes = 100 }, durable: true);
        cluster.Write(cluster.Replicas[0], "old", 200);
        var donors = cluster.Replicas;
        var chunks = 0;
        cluster.Loses = (_, _, message) => message is TransferChunk && ++chunks > 3;
        var loader = cluster.Start("n3");
        cluster.Run(1_500);
        loader.Data.EntryCount.ShouldBeInRange(1, 199);
        foreach (var donor in donors)
            cluster.Kill(donor);

        cluster.Loses = static (_, _, _) => false;
        cluster.Start("n1");
        cluster.Run(60_000);

        cluster.Replicas.ShouldAllBe(static r => !r.Ready);
        loader.Administration.AwaitedMajority.ShouldNotBeNull().ShouldContain("only incomplete data");
    }
}
