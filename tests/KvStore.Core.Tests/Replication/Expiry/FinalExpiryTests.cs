using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Expiry;

/// <summary>All clocks pass a deadline, and are set back before it afterwards.</summary>
public sealed class FinalExpiryTests : IDisposable
{
    private const long TimeToLiveMs = 5_000;
    private const long BackMs = 600_000;

    private readonly ReplicaCluster _cluster = new(3, new ReplicaSettings { Durable = true, StepDelayMs = 1_000 });

    public FinalExpiryTests()
    {
        _cluster.Run(5_000);
        _cluster.Turn(First, r => ReplicaCluster.Set(r, "k", "v", r.NowMs + TimeToLiveMs));
        _cluster.Run(1_000);
    }

    private Replica First => _cluster.Replicas[0];

    private Replica Third => _cluster.Replicas[2];

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void A_collected_value_does_not_come_back_when_all_replicas_restart()
    {
        _cluster.Run(15_000);
        First.Data.EntryCount.ShouldBe(0);

        var old = _cluster.Replicas.ToList();
        old.ForEach(_cluster.Kill);
        foreach (var again in old.Select(replica => _cluster.StartAgain(replica.Incarnation)))
        {
            _cluster.AheadMs[again] = -BackMs;
            _cluster.Join(again);
        }
        _cluster.Run(10_000);

        _cluster.Replicas.Select(static r => (r.Ready, ReplicaCluster.Get(r, "k"), r.Status.ClockFault))
            .ShouldBe([(true, null, null), (true, null, null), (true, null, null)]);
    }

    [Fact]
    public void A_collected_value_is_gone_on_a_replica_that_had_not_swept_it()
    {
        Third.Data.SweepsExpired = false;
        _cluster.Run(15_000);
        (First.Data.EntryCount, Third.Data.Count).ShouldBe((0, 1));

        SetClocksBack();

        (ReplicaCluster.Get(Third, "k"), Third.Status.ClockFault).ShouldBe((null, null));
    }

    [Fact]
    public void A_value_is_not_collected_until_every_replica_knows_that_its_expiry_is_final()
    {
        _cluster.Receives = (replica, message) =>
            replica.Receive(
                replica == Third && message is ReplicaStatus s ? s with { FinalExpiry = default } : message);
        Third.Data.SweepsExpired = false;
        _cluster.Run(15_000);
        First.Data.Tombstones.ShouldBe(1);

        _cluster.Receives = static (replica, message) => replica.Receive(message);
        _cluster.Run(5_000);
        First.Data.EntryCount.ShouldBe(0);
    }

    [Fact]
    public void A_replica_that_lacks_a_renewal_does_not_collect_by_the_horizon_of_its_peers()
    {
        // The peers compute a horizon only while they have tombstones.
        _cluster.Turn(First, r => ReplicaCluster.Set(r, "other", "v", r.NowMs + TimeToLiveMs));
        _cluster.Run(1_000);
        _cluster.Loses = (_, to, message) => to == Third.Incarnation && message is not ReplicaStatus;
        _cluster.Turn(First, static r => r.Writes.SetExpiry("k"u8, 0));
        _cluster.Run(15_000);

        _cluster.Loses = static (_, _, _) => false;
        _cluster.Run(15_000);

        _cluster.Replicas.Select(static r => ReplicaCluster.Get(r, "k")).ShouldBe(["v", "v", "v"]);
    }

    private void SetClocksBack()
    {
        foreach (var replica in _cluster.Replicas)
            _cluster.StepMs[replica] = -BackMs;
        _cluster.Run(10_000);
        _cluster.Replicas.ShouldAllBe(r => r.NowMs == _cluster.NowMs - BackMs);
    }
}
