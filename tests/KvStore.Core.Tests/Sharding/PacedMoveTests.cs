using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;
using static KvStore.Core.Tests.Sharding.GroupCluster;

namespace KvStore.Core.Tests.Sharding;

/// <summary>A replica of the receiver that serves, but does not keep up with a move.</summary>
public sealed class PacedMoveTests
{
    [Fact]
    public void A_replica_that_falls_behind_delays_only_the_fence_and_no_writer_is_held_for_it()
    {
        using var cluster = new GroupCluster(groups: 2, replicas: 3, new() { MessageBytes = 512 });
        var (net, tag) = (cluster.Net, $"{{{MovingKey()}}}");
        var (importer, slow) = (cluster["g2-1"], cluster["g2-3"]);
        for (var number = 0; number < 200; number++)
            cluster.Set(tag + number, new string('v', 100));
        var (holds, fences) = (0, 0);
        net.Loses = (_, to, message) =>
        {
            holds += message is MoveHold ? 1 : 0;
            fences += cluster.Map.Move?.Phase == MovePhase.Fenced ? 1 : 0;
            return to == slow.Incarnation && message is Mutations or MutationsPart or DigestReply;
        };

        cluster.Plan();
        net.Run(10_000);

        ReplicaCluster.Get(importer, tag + 199).ShouldNotBeNull();
        Enumerable.Range(0, 200).Count(n => ReplicaCluster.Get(importer, tag + n) is not null).ShouldBe(200);
        (holds, fences).ShouldBe((0, 0));

        var attempt = cluster.Map.Move!.Attempt;
        net.Loses = static (_, _, _) => false;
        cluster.RunUntil(() => cluster.Map.HasMoved);
        cluster.Map.Move!.Attempt.ShouldBe(attempt);
        ReplicaCluster.Get(slow, tag + 199).ShouldNotBeNull();
    }
}
