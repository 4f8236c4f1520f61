using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;
using static KvStore.Core.Tests.Replication.Forgetting.AbsenceStage;

namespace KvStore.Core.Tests.Replication.Forgetting;

[Trait("Category", "Gate")]
public sealed class ForgetVoteTests
{
    [Fact]
    public void Only_the_majority_forgets_and_only_after_its_budget()
    {
        using var stage = new AbsenceStage(replicas: 5);
        stage.Cut(3, 4);
        stage.Cluster.Run(BudgetMs - 1_000);
        stage.Nodes.Select(Voters).ShouldBe([5, 5, 5, 5, 5]);

        stage.Cluster.Run(10_000);
        stage.Nodes.Select(Voters).ShouldBe([3, 3, 3, 5, 5]);

        stage.Heal();
        stage.Nodes.Select(Voters).ShouldBe([5, 5, 5, 5, 5]);
    }

    [Fact]
    public void Two_replicas_that_only_miss_each_other_both_stay()
    {
        using var stage = new AbsenceStage();
        var bridge = stage.Nodes[1].Incarnation;
        stage.Cluster.Loses = (from, to, _) => from != bridge && to != bridge;

        stage.Cluster.Run(2 * BudgetMs);

        stage.Nodes.ShouldAllBe(static r => r.Status.Counters.ForgottenByVote == 0);
    }

    [Fact]
    public void Time_without_a_majority_does_not_count()
    {
        using var stage = new AbsenceStage();
        stage.Cluster.Loses = static (_, _, _) => true;
        stage.Cluster.Run(2 * BudgetMs);

        stage.Cut(2);
        stage.Cluster.Run(5_000);

        stage.Nodes.Select(Voters).ShouldBe([3, 3, 3]);
    }

    [Fact]
    public void A_vote_goes_only_to_voters_that_its_sender_hears()
    {
        using var stage = new AbsenceStage(replicas: 5);
        stage.Cluster.Kill(stage.Nodes[4]);
        stage.Cluster.Run(BudgetMs / 2);
        var (mute, receivers) = (stage.Nodes[0].Incarnation, new HashSet<IncarnationId>());
        stage.Cluster.Loses = (from, to, message) =>
        {
            if (message is ForgetVote)
                receivers.Add(to);
            return from == mute;
        };

        stage.Cluster.Run(BudgetMs - 5_000);

        receivers.ShouldNotBeEmpty();
        receivers.ShouldNotContain(mute);
    }

    [Fact]
    public void A_node_on_a_new_disk_takes_its_old_place_and_a_later_forget_still_succeeds()
    {
        using var stage = new AbsenceStage();
        var name = stage.Nodes[2].Administration.Settings.Name;
        stage.Cluster.Kill(stage.Nodes[2]);

        var successor = stage.Cluster.Start(name);
        stage.Cluster.Run(8_000);

        successor.Status.Registry.Current.Where(static e => e.Votes).Select(static e => e.Incarnation)
            .ShouldBe(stage.Cluster.Replicas.Select(static r => r.Incarnation), ignoreOrder: true);
        stage.Nodes[0].Status.Forgotten.ShouldHaveSingleItem().IsReplaced.ShouldBeTrue();
        stage.Nodes[0].Administration.Forget(name).ShouldBeNull();
    }

    [Theory]
    [InlineData(2, 20_000)]
    [InlineData(3, 0)]
    public void Tombstones_for_a_dead_replica_refuse_no_write(int replicas, long left)
    {
        using var stage = new AbsenceStage(replicas, durable: false, memoryBytes: 512 * 1024);
        stage.Cluster.Kill(stage.Nodes[1]);
        stage.Cluster.Run(1_000);

        stage.Cluster.Turn(stage.Nodes[0], static r =>
        {
            for (var job = 0; job < 20_000; job++)
            {
                r.Writes.MakeRoom().ShouldBeTrue();
                r.Writes.Set(BitConverter.GetBytes((long)job << 8), "payload"u8, 0);
                r.Writes.Delete(BitConverter.GetBytes((long)job << 8));
            }
        });
        stage.Cluster.Run(BudgetMs - 5_000);

        stage.Nodes[0].Data.Tombstones.ShouldBe(left);
    }

    [Fact]
    public void A_registry_with_a_cutoff_has_version_5()
    {
        const string stored = "05" + "0100000000000000" + "0200000000000000" + "0100"
            + "0300000000000000" + "0400000000000000" + "0500000000000000" + "0000000000000000" + "07" + "0100" + "016e"
            + "0600000000000000" + "0400000000000000";

        var registry = ReplicaRegistry.Decode(Convert.FromHexString(stored));

        registry.Entries.ShouldHaveSingleItem().Cutoff.ShouldBe(new VersionStamp(6, new(4)));
        Convert.ToHexStringLower(registry.Bytes.Span).ShouldBe(stored);
    }
}
