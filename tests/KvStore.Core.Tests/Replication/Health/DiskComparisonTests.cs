using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Health;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Health;

/// <summary>When a replica's disk counts as faulty.</summary>
public sealed class DiskComparisonTests : IDisposable
{
    private const long Quick = 100;
    private const long Hung = long.MaxValue;

    private readonly ReplicaCluster _cluster = new(3, new ReplicaSettings { Durable = true });

    public DiskComparisonTests() => Run(5_000, Quick, Quick);

    private DiskReport Own => _cluster.Replicas[0].Disks.Own;

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData(1_000, Quick, DiskCondition.Lagging)]
    [InlineData(Hung, Quick, DiskCondition.Lagging)]
    [InlineData(300, Quick, DiskCondition.Quick)]
    [InlineData(600, 400, DiskCondition.Slow)]
    [InlineData(Hung, Hung, DiskCondition.Slow)]
    public void A_slow_disk_lags_only_beside_a_much_quicker_one(long ownMs, long peersMs, DiskCondition expected)
    {
        Run(4_000, ownMs, peersMs);
        Own.Condition.ShouldBe(expected);
    }

    [Theory]
    [InlineData(1, DiskCondition.Lagging)]
    [InlineData(3, DiskCondition.Slow)]
    public void An_overdue_read_counts_as_a_slow_sync_does(int sickDisks, DiskCondition expected)
    {
        for (var readMs = 1_500; readMs < 3_000; readMs += 100, _cluster.Run(100))
        {
            foreach (var (i, replica) in _cluster.Replicas.Index())
            {
                var overdueMs = i < sickDisks ? readMs : 0;
                var reading = new DiskReading(_cluster.NowMs / Quick, IsSyncing: true) { OverdueReadMs = overdueMs };
                _cluster.Turn(replica, r => r.Disks.Observe(reading));
            }
        }
        Own.Condition.ShouldBe(expected);
        _cluster.Replicas[0].Disks.Problems.ShouldNotBeEmpty();

        Run(12_000, Quick, Quick);
        Own.Condition.ShouldBe(DiskCondition.Quick);
    }

    [Fact]
    public void One_slow_sync_is_no_fault()
    {
        Run(1_200, Hung, Quick);
        Run(1_000, Quick, Quick);
        Own.IsFault.ShouldBeFalse();
    }

    [Theory]
    [InlineData(700, DiskCondition.Slow)]
    [InlineData(2_100, DiskCondition.Lagging)]
    public void All_slow_writes_between_two_ticks_count(long totalMs, DiskCondition expected)
    {
        var reading = new DiskReading(_cluster.NowMs / Quick, IsSyncing: false);
        var blocked = reading with { BlockedMs = 700, BlockedTotalMs = totalMs };
        _cluster.Turn(_cluster.Replicas[0], r => r.Disks.Observe(blocked));
        for (var tick = 0; tick < 5; tick++, _cluster.Run(100))
            Observe(_cluster.Replicas[1], Quick);
        _cluster.Turn(_cluster.Replicas[0], r => r.Disks.Observe(reading));
        Own.Condition.ShouldBe(expected);
    }

    [Theory]
    [InlineData(false, "n2 n3")]
    [InlineData(true, "n2")]
    public void A_store_that_its_disk_blocks_blames_a_silent_peer_only_if_it_hears_another(bool hears, string present)
    {
        var (blocked, other) = (_cluster.Replicas[0], _cluster.Replicas[1]);
        var reading = new DiskReading(Syncs: 0, IsSyncing: false) { BlockedMs = 700, BlockedTotalMs = 700 };
        Run(3_000, 1_000, Quick);
        _cluster.Loses = (from, to, _) => to == blocked.Incarnation && !(hears && from == other.Incarnation);

        for (var tick = 0; tick < 150; tick++, _cluster.Run(100))
            _cluster.Turn(blocked, r => r.Disks.Observe(reading));

        blocked.Health.All.Where(static peer => peer.IsPresent).Select(static peer => peer.Name).Order()
            .ShouldBe(present.Split(' '));
        Own.Condition.ShouldBe(DiskCondition.Lagging);
    }

    [Fact]
    public void A_pause_of_the_process_is_not_blamed_on_the_disk()
    {
        Run(100, Hung, Quick);
        _cluster.NowMs += 60_000;
        Run(100, Hung, Quick);
        Own.Condition.ShouldBe(DiskCondition.Quick);
    }

    [Fact]
    public void A_long_mailbox_is_not_blamed_on_the_disk()
    {
        var reading = new DiskReading(Syncs: 0, IsSyncing: true) { HasUnreadSync = true };
        for (var tick = 0; tick < 30; tick++, _cluster.Run(100))
            _cluster.Turn(_cluster.Replicas[0], r => r.Disks.Observe(reading));
        Own.Condition.ShouldBe(DiskCondition.Quick);
    }

    [Fact]
    public void A_lagging_disk_is_trusted_again_only_after_it_has_stayed_quick()
    {
        Run(3_000, Hung, Quick);
        Run(1_000, Quick, Quick);
        var reporters = new HashSet<IncarnationId>();
        _cluster.Loses = (from, _, message) =>
        {
            if (message is DiskReport)
                reporters.Add(from);
            return false;
        };
        Run(7_000, Quick, Quick);
        reporters.ShouldBe([Own.Replica], "the peers need not sync meanwhile");
        Own.IsFault.ShouldBeTrue();
        Run(5_000, Quick, Quick);
        Own.IsFault.ShouldBeFalse();

        reporters.Clear();
        Run(3_000, Quick, Quick);
        reporters.ShouldBeEmpty();
    }

    [Fact]
    public void A_lagging_disk_is_not_at_fault_once_the_others_are_slow_too()
    {
        Run(3_000, 1_000, Quick);
        Run(2_000, 1_000, 1_000);
        Own.Condition.ShouldBe(DiskCondition.Slow);
    }

    // Each disk syncs without a break, and takes so long for it.
    private void Run(long ms, long ownMs, long peersMs)
    {
        for (var endMs = _cluster.NowMs + ms; _cluster.NowMs < endMs; _cluster.Run(100))
        {
            foreach (var replica in _cluster.Replicas)
                Observe(replica, replica == _cluster.Replicas[0] ? ownMs : peersMs);
        }
    }

    private void Observe(Replica replica, long syncMs) =>
        _cluster.Turn(replica, r => r.Disks.Observe(new(_cluster.NowMs / syncMs, IsSyncing: true)));
}
