using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;
using static KvStore.Core.Tests.Sharding.GroupCluster;

namespace KvStore.Core.Tests.Sharding;

/// <summary>A move writes under the receiver's write window.</summary>
public sealed class PacedMoveTests
{
    [Fact]
    public void A_replica_that_falls_behind_delays_only_the_fence_and_no_writer_is_held_for_it()
    {
        using var cluster = NewCluster();
        var (net, tag) = (cluster.Net, $"{{{MovingKey()}}}");
        var (importer, slow) = (cluster["g2-1"], cluster["g2-3"]);
        for (var number = 0; number < 200; number++)
            cluster.Set(tag + number, new string('v', 100));
        var (holds, fences) = (0, 0);
        net.Loses = (_, to, message) =>
        {
            holds += message is MoveHold ? 1 : 0;
            fences += cluster.Map.Move?.Phase == MovePhase.Fenced ? 1 : 0;
            return to == slow.Incarnation && message is Mutations or DigestReply;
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

    [Fact]
    public void An_import_waits_for_the_write_window_and_gets_one_slice_although_clients_fill_it_again()
    {
        using var cluster = NewCluster();
        var (importer, tag) = (cluster["g2-1"], $"{{{MovingKey()}}}");
        for (var number = 0; number < 200; number++)
            cluster.Set(tag + number, new string('v', 100));
        int Imported() => Enumerable.Range(0, 200).Count(n => ReplicaCluster.Get(importer, tag + n) is not null);
        importer.Window.Log.Report(long.MaxValue);
        cluster.Plan();
        cluster.Net.Run(2_000);
        Imported().ShouldBe(0);

        cluster.Net.Turn(importer, r =>
        {
            r.Window.Log.Report(0);
            r.Receive(new Acknowledge(cluster["g2-2"].Incarnation, r.Incarnation, 0));
            r.Window.Log.Report(long.MaxValue);
        });
        cluster.Net.DeliverAll();

        Imported().ShouldBeInRange(1, 10);
    }

    // Chunks and the window are both scaled down.
    private static GroupCluster NewCluster() =>
        new(groups: 2, replicas: 3, new() { MessageBytes = 512, WriteWindowBytes = 64 * 1024 });
}
