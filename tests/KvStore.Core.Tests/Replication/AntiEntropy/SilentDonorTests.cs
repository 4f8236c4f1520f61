using KvStore.Core.Replication.Messages;
using KvStore.Core.Tests.Replication.Forgetting;

namespace KvStore.Core.Tests.Replication.AntiEntropy;

/// <summary>A donor falls silent just after a loading replica has chosen it.</summary>
public sealed class SilentDonorTests
{
    [Fact]
    public void The_replica_turns_to_another_after_one_timeout()
    {
        using var stage = new AbsenceStage();
        var (cluster, donor) = (stage.Cluster, IncarnationId.None);
        stage.Write(0, "key", "v");
        cluster.Loses = (from, _, message) =>
        {
            if (donor == IncarnationId.None && message is TransferChunk)
                donor = from;
            return from == donor;
        };

        var loader = cluster.Start("n4");
        cluster.Run(3_000);

        (loader.Ready, loader.Status.Counters.SyncSessionsFailed).ShouldBe((true, 1));
    }
}
