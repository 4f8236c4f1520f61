using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Tests.Replication.Forgetting;

/// <summary>A replica sends statuses, but syncs nothing.</summary>
[Trait("Category", "Gate")]
public sealed class StalledReplicaTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Its_tombstones_refuse_no_write_and_are_collected_when_memory_is_short(bool isDiskAtFault)
    {
        using var stage = Stage(memoryBytes: 512 * 1024);
        if (isDiskAtFault)
            stage.Cluster.Stalled = stage.Nodes[2];
        else
            stage.Cluster.Loses = (_, to, _) => to == stage.Nodes[2].Incarnation;

        Churn(stage, seconds: 40);

        stage.Nodes[0].Status.Counters.ForgottenByVote.ShouldBe(1);
        stage.Nodes[0].Data.Tombstones.ShouldBeLessThan(5_000);
    }

    [Fact]
    public void It_is_not_forgotten_while_there_is_room()
    {
        using var stage = Stage(memoryBytes: 64 * 1024 * 1024);
        stage.Cluster.Stalled = stage.Nodes[2];

        Churn(stage, seconds: 20);

        stage.Nodes[0].Status.Counters.ForgottenByVote.ShouldBe(0);
    }

    [Theory]
    [InlineData(512, true)]
    [InlineData(64 * 1024, false)]
    public void A_long_first_load_is_given_up_only_when_memory_is_short(int memoryKb, bool isGivenUp)
    {
        using var stage = Stage(memoryKb * 1024);
        var loader = stage.Cluster.Start("n4");
        stage.Cluster.Loses = static (_, _, message) => message is TransferChunk;

        Churn(stage, seconds: 30);

        (loader.Ready, stage.Nodes[0].Status.Counters.ForgottenByVote > 0).ShouldBe((false, isGivenUp));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(500)]
    public void Tombstones_are_collected_before_a_forgotten_loader_registers_again(int phaseMs)
    {
        using var stage = Stage(memoryBytes: 512 * 1024);
        stage.Cluster.Start("n4");
        stage.Cluster.Loses = static (_, _, message) => message is TransferChunk;
        Churn(stage, seconds: 1);
        stage.Cluster.Run(phaseMs);

        Churn(stage, seconds: 23);

        stage.Nodes[0].Status.Counters.ForgottenByVote.ShouldBe(1);
        stage.Nodes[0].Status.Counters.Collected.ShouldBeGreaterThan(5_000);
    }

    [Theory]
    [InlineData(512, true)]
    [InlineData(64 * 1024, false)]
    public void A_replica_that_lacks_only_the_registry_is_forgotten_when_memory_is_short(int memoryKb, bool isForgotten)
    {
        using var stage = Stage(memoryKb * 1024, replicas: 5);
        var (cluster, late, restarted) = (stage.Cluster, stage.Nodes[3].Incarnation, stage.Nodes[4]);
        cluster.Loses = (_, to, message) => to == late && message is RegistryUpdate;
        cluster.Kill(restarted);
        cluster.Join(cluster.StartAgain(restarted.Incarnation));

        Churn(stage, seconds: 25);

        var status = stage.Nodes[0].Status;
        status.Counters.ForgottenByVote.ShouldBe(isForgotten ? 1 : 0);
        (status.Registry.IsCurrent(late), status.Counters.Collected > 0).ShouldBe((!isForgotten, isForgotten));
    }

    [Fact]
    public void A_replica_that_returns_before_anything_was_collected_is_soon_forgotten_again()
    {
        using var stage = Stage(memoryBytes: 512 * 1024);
        var (cluster, voter, isMute) = (stage.Cluster, stage.Nodes[0], false);
        var voters = stage.Nodes.Select(static node => node.Incarnation).ToList();
        cluster.Start("n4");
        cluster.Loses = (from, to, message) => message is TransferChunk
            || (isMute && message is ReplicaStatus && voters.Contains(from) && voters.Contains(to));
        Churn(stage, seconds: 12);
        stage.StepUntil(() => voter.Status.Counters.ForgottenByVote > 0);
        isMute = true;
        cluster.Run(800);
        isMute = false;

        cluster.Run(6_000);

        (voter.Status.Counters.ForgottenByVote, voter.Data.Tombstones).ShouldBe((2, 0));
    }

    private static AbsenceStage Stage(long memoryBytes, int replicas = 3) => new(
        replicas, memoryBytes: memoryBytes, with: static s => s with { ForgetAfterMs = ReplicaSettings.WhenNeeded });

    private static void Churn(AbsenceStage stage, int seconds)
    {
        var job = 0L;
        for (var second = 0; second < seconds; second++)
        {
            stage.Cluster.Turn(stage.Nodes[0], r =>
            {
                for (var i = 0; i < 500; i++)
                {
                    r.Writes.MakeRoom().ShouldBeTrue();
                    r.Writes.Set(BitConverter.GetBytes(++job << 8), "payload"u8, 0);
                    r.Writes.Delete(BitConverter.GetBytes(job << 8));
                }
            });
            stage.Cluster.Run(1_000);
        }
    }
}
