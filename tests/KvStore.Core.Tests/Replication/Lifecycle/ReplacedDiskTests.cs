using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Replication.Consensus;
using KvStore.Core.Tests.Replication.Tombstones;

namespace KvStore.Core.Tests.Replication.Lifecycle;

/// <summary>All nodes stop, and some start first with empty disks and take writes.</summary>
[Trait("Category", "Gate")]
public sealed class ReplacedDiskTests
{
    [Theory]
    [InlineData(3)]
    [InlineData(1)]
    public void The_established_database_stays_and_the_larger_newcomer_is_set_aside(int voters)
    {
        using var cluster = Started(voters);

        var newcomer = ReplaceFirstDisks(cluster, replaced: 1);
        cluster.Run(10_000);

        cluster.ShouldAllServe("old", 100);
        cluster.ShouldHaveSetAside(newcomer, "new", 200);
        cluster.Replicas.Where(r => r != newcomer).ShouldAllBe(static r => r.Status.Counters.Rebuilds == 0);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Two_established_databases_both_stay_until_an_operator_chooses(bool keepsOld)
    {
        using var cluster = Started(voters: 3);
        var newcomer = ReplaceFirstDisks(cluster, replaced: 2);
        var survivor = cluster.Replicas.Single(static r => r.Status.NameOf(r.Incarnation) == "n3");
        cluster.Run(60_000);

        cluster.Replicas.ShouldAllBe(static r => r.Ready && r.Status.Counters.Rebuilds == 0);
        newcomer.Administration.Rival.ShouldNotBeNull().Nodes.ShouldBe(["n3"]);
        newcomer.Administration.Rival.IsPreferred.ShouldBeFalse();
        survivor.Administration.Rival.ShouldNotBeNull().Nodes.ShouldBe(["n1", "n2"]);
        survivor.Administration.Rival.IsPreferred.ShouldBeTrue("more nodes serve it");
        survivor.Status.Refusal.ShouldNotBeNull().ShouldContain("kv keep");
        newcomer.Status.Refusal.ShouldBeNull();

        cluster.Turn(keepsOld ? survivor : newcomer, static r => r.Administration.KeepGeneration().ShouldBeNull());
        cluster.Run(10_000);

        cluster.ShouldAllServe(keepsOld ? "old" : "new", keepsOld ? 100 : 200);
        cluster.ShouldHaveSetAside(keepsOld ? newcomer : survivor, keepsOld ? "new" : "old", keepsOld ? 200 : 100);
        cluster.Replicas.ShouldAllBe(static r => r.Administration.Rival == null);
        survivor.Administration.KeepGeneration().ShouldNotBeNull().ShouldContain("nothing to choose");
        new QuorumClient(cluster).Set(survivor, "k", "v").ShouldBe("OK");
        cluster.Replicas.ShouldAllBe(static r => r.Quorum.IsVoting && r.Administration.LeastVoters == 3);
    }

    [Fact]
    public void A_majority_of_the_older_database_is_preferred_to_more_nodes_of_a_new_one()
    {
        using var cluster = Started(voters: 3);
        var stopped = cluster.StopAll();
        Replica[] newcomers = [cluster.Start("n4"), cluster.Start("n5"), cluster.Start("n6")];
        cluster.Run(3_000);
        cluster.Write(newcomers[0], "new", 1);

        var old = stopped.Take(2).Select(incarnation => cluster.Restart(incarnation)).ToList();
        cluster.Run(30_000);

        old.ShouldAllBe(static r => !r.Administration.Rival!.IsPreferred);
        newcomers.ShouldAllBe(static r => r.Administration.Rival!.IsPreferred);
        newcomers.ShouldAllBe(static r => r.Status.Refusal != null && !r.Quorum.IsVoting);
        old.ShouldAllBe(static r => r.Status.Refusal == null && r.Quorum.IsVoting);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_single_node_keeps_its_data_beside_an_empty_pair_that_started_first(int foundedWith)
    {
        using var cluster = CollectionTests.Started(1, new() { LeastVoters = foundedWith }, durable: true);
        cluster.Write(cluster.Replicas[0], "old", 100);
        var stopped = cluster.StopAll()[0];
        cluster.Told = static settings => settings with { LeastVoters = 3 };
        cluster.Start("n2");
        cluster.Start("n3");
        cluster.Run(3_000);
        cluster.Write(cluster.Replicas[0], "new", 1);

        var old = cluster.Restart(stopped);
        old.Administration.Gateway = "first:6100";
        cluster.Run(10_000);

        var rival = old.Administration.Rival.ShouldNotBeNull();
        rival.Text.ShouldContain("n1 with 100 entries");
        rival.Remedy.ShouldStartWith("to keep the data of n1, run kv keep --at first:6100;");
        cluster.Turn(old, static r => r.Administration.KeepGeneration().ShouldBeNull());
        cluster.Run(10_000);
        cluster.ShouldAllServe("old", 100);
    }

    [Fact]
    public void The_side_that_has_given_way_waits_for_the_chosen_one()
    {
        using var cluster = Started(voters: 3);
        ReplaceFirstDisks(cluster, replaced: 2);
        var survivor = cluster.Replicas.Single(static r => r.Status.NameOf(r.Incarnation) == "n3");
        cluster.Run(10_000);
        cluster.Loses = static (_, _, message) => message is TransferChunk;
        cluster.Turn(survivor, static r => r.Administration.KeepGeneration().ShouldBeNull());
        cluster.Run(3_000);
        var stopped = survivor.Incarnation;

        cluster.Kill(survivor);
        cluster.Loses = static (_, _, _) => false;
        cluster.Run(60_000);

        cluster.Replicas.ShouldAllBe(static r => !r.Ready && r.Administration.AwaitedMajority!.Contains("'n3'"));
        cluster.Restart(stopped);
        cluster.Run(10_000);
        cluster.ShouldAllServe("old", 100);
    }

    [Fact]
    public void After_two_lost_disks_commits_wait_for_one_command()
    {
        using var cluster = Started(voters: 3);
        var survivor = cluster.Restart(cluster.StopAll()[2]);
        cluster.Start("n1");
        cluster.Start("n2");
        cluster.Run(10_000);
        var client = new QuorumClient(cluster);
        client.Get(survivor, "old:0").ShouldStartWith("NOQUORUM");

        cluster.Turn(survivor, static r => r.Administration.KeepGeneration().ShouldBeNull());
        cluster.Run(10_000);

        client.Get(survivor, "old:0").ShouldBe("v");
        cluster.Replicas.ShouldAllBe(static r => r.Quorum.IsVoting);
    }

    [Fact]
    public void A_replica_keeps_its_libraries_until_it_has_set_them_aside()
    {
        using var cluster = Started(voters: 3);
        cluster.SetsAside = static _ => false;
        var newcomer = ReplaceFirstDisks(cluster, replaced: 1);
        cluster.Turn(newcomer, static r => r.Definitions.PutLibraries(("own", "code")));
        cluster.Run(10_000);

        (newcomer.Returns.MustSetAside, newcomer.Definitions.Current.Libraries.Count()).ShouldBe((true, 1));

        cluster.SetsAside = static _ => true;
        cluster.Run(10_000);
        newcomer.Definitions.Current.Libraries.ShouldBeEmpty();
    }

    [Fact]
    public void A_replica_that_cannot_set_its_data_aside_keeps_it_untouched_and_does_not_load()
    {
        using var cluster = Started(voters: 3);
        cluster.SetsAside = static _ => false;
        var newcomer = ReplaceFirstDisks(cluster, replaced: 1);
        var digest = newcomer.Data.Digest();
        cluster.Run(10_000);
        cluster.Turn(cluster.Replicas.First(static r => r.Ready), static r => r.Writes.FlushAll());
        cluster.Run(60_000);

        (newcomer.Ready, newcomer.Returns.MustSetAside, newcomer.Data.Digest()).ShouldBe((false, true, digest));

        cluster.SetsAside = static _ => true;
        cluster.Run(10_000);
        newcomer.Ready.ShouldBeTrue();
        cluster.ShouldHaveSetAside(newcomer, "new", 200);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_replica_that_dies_before_it_has_set_its_data_aside_does_so_after_the_restart(bool takesSnapshot)
    {
        using var cluster = Started(voters: 3);
        cluster.SetsAside = static _ => false;
        var newcomer = ReplaceFirstDisks(cluster, replaced: 1);
        cluster.Run(10_000);
        while (takesSnapshot)
        {
            cluster.StepSnapshot(newcomer);
            takesSnapshot = cluster.IsSnapshotting(newcomer);
        }
        var stopped = newcomer.Incarnation;
        cluster.Kill(newcomer);

        cluster.SetsAside = static _ => true;
        var restarted = cluster.Restart(stopped);
        cluster.Run(10_000);

        cluster.ShouldAllServe("old", 100);
        cluster.ShouldHaveSetAside(restarted, "new", 200);
    }

    [Fact]
    public void Half_a_transfer_is_set_aside_when_its_donor_comes_back_with_an_empty_disk()
    {
        using var cluster = CollectionTests.Started(1, new ReplicaSettings { MessageBytes = 100 }, durable: true);
        cluster.Write(cluster.Replicas[0], "old", 200);
        var (donor, chunks) = (cluster.Replicas[0], 0);
        cluster.Loses = (_, _, message) => message is TransferChunk && ++chunks > 3;
        var loader = cluster.Start();
        cluster.Run(1_500);
        var received = (int)loader.Data.Count;
        cluster.Crash(donor);
        cluster.Loses = static (_, _, _) => false;
        var emptied = cluster.StartUnseen("n1");
        cluster.Turn(emptied, static r => r.MemberUp(r.Member));
        cluster.Run(1_000);

        cluster.Introduce(emptied, loader);
        cluster.Turn(loader, r => r.MemberUnreachable(donor.Member));
        cluster.Run(30_000);

        received.ShouldBeInRange(1, 199);
        cluster.ShouldHaveSetAside(loader, "old", received);
    }

    [Fact]
    public void A_replica_between_two_databases_does_not_return_to_the_one_that_it_left()
    {
        using var cluster = CollectionTests.Started(3, new ReplicaSettings { LeastVoters = 5 }, durable: true);
        var winners = cluster.Replicas;
        cluster.Write(winners[0], "old", 10);
        var (bridge, hidden) = (cluster.StartUnseen(), cluster.StartUnseen());
        cluster.Introduce(bridge, hidden);
        foreach (var replica in (Replica[])[bridge, hidden])
            cluster.Turn(replica, static r => r.MemberUp(r.Member));
        cluster.Run(3_000);
        cluster.Write(bridge, "new", 20);

        // The winners' registry is slow to arrive, so the generation that it left is always the first to offer one.
        cluster.Loses = (from, _, message) => message is RegistryUpdate && from != hidden.Incarnation;
        cluster.Introduce(bridge, winners[0]);
        cluster.Run(20_000);

        bridge.Status.Registry.Generation.ShouldBe(0UL);
        cluster.Loses = static (_, _, _) => false;
        cluster.Run(5_000);
        (bridge.Ready, bridge.Data.Count, bridge.Status.Counters.Rebuilds).ShouldBe((true, 10, 1));
    }

    private static ReplicaCluster Started(int voters)
    {
        var cluster = CollectionTests.Started(3, new ReplicaSettings { LeastVoters = voters }, durable: true);
        cluster.Write(cluster.Replicas[0], "old", 100);
        return cluster;
    }

    private static Replica ReplaceFirstDisks(ReplicaCluster cluster, int replaced)
    {
        var stopped = cluster.StopAll();
        var newcomers = Enumerable.Range(1, replaced).Select(i => cluster.Start($"n{i}")).ToList();
        cluster.Run(3_000);
        cluster.Write(newcomers[0], "new", 200);
        foreach (var incarnation in stopped.Skip(replaced))
            cluster.Restart(incarnation);
        return newcomers[0];
    }
}
