using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Tests.Replication.Context;

/// <summary>What others are told that a power cut would leave.</summary>
public sealed class DurabilityTests
{
    private static readonly VersionVector Five = PartBench.VectorOf(2, 5, 50);
    private static readonly VersionVector Six = PartBench.VectorOf(2, 6, 60);

    private readonly PartBench _bench = new(durable: true);

    private Durability Durability => _bench.Durability;

    [Fact]
    public void What_is_held_is_synced_when_a_start_would_miss_it_and_not_before()
    {
        SyncedNumber(Five).ShouldBe(0);
        Durability.SyncStarting(Five, ReplicaRegistry.Empty);
        SyncedNumber(Five).ShouldBe(0);
        Durability.SyncDone();
        SyncedNumber(Five).ShouldBe(0);
        Durability.SyncClaimed();
        SyncedNumber(Five).ShouldBe(5);
    }

    [Fact]
    public void What_came_while_it_synced_is_not_synced()
    {
        Sync(Five);
        Durability.SyncedOf(Six)[new(2)].ShouldBe(new OriginMark(5, 50));
    }

    [Fact]
    public void What_a_second_sync_covers_is_not_claimed_with_the_first()
    {
        Durability.SyncStarting(Five, ReplicaRegistry.Empty);
        Durability.SyncDone();
        Durability.SyncStarting(Six, ReplicaRegistry.Empty);
        Durability.SyncClaimed();
        SyncedNumber(Six).ShouldBe(5);
        Durability.SyncDone();
        Durability.SyncClaimed();
        SyncedNumber(Six).ShouldBe(6);
    }

    [Fact]
    public void Where_nothing_new_is_held_the_clock_that_is_known_by_now_counts()
    {
        Sync(Five);
        Durability.SyncedOf(PartBench.VectorOf(2, 5, 70))[new(2)].ShouldBe(new OriginMark(5, 70));
    }

    [Fact]
    public void An_origin_is_synced_as_closed_when_that_is_on_disk()
    {
        Sync(Five);
        var closed = PartBench.VectorOf(2, 5, OriginMark.ClosedClock);
        Durability.SyncedOf(closed)[new(2)].ShouldBe(new OriginMark(5, 50));
        Sync(closed);
        Durability.SyncedOf(closed)[new(2)].IsClosed.ShouldBeTrue();
    }

    [Fact]
    public void The_clock_of_the_own_origin_ends_where_the_next_start_begins()
    {
        var own = PartBench.VectorOf(1, 5, PartBench.ClockAt(PartBench.StartMs + 30_000));
        Sync(own);
        Durability.SyncedOf(own)[new(1)].ShouldBe(new OriginMark(5, 0), "nothing is reserved");
        _bench.Clock.Extend();
        Sync(own);
        Durability.SyncedOf(own)[new(1)].ShouldBe(new OriginMark(5, PartBench.ClockAt(PartBench.StartMs + 1_000)));
    }

    [Fact]
    public void What_was_synced_or_is_on_its_way_counts_no_more_when_it_is_given_up()
    {
        Sync(Five);
        Durability.SyncStarting(Six, ReplicaRegistry.Empty);
        Durability.Forget();
        Durability.SyncDone();
        Durability.SyncClaimed();
        SyncedNumber(Six).ShouldBe(0);
    }

    [Fact]
    public void The_registry_is_told_when_it_is_on_disk_and_then_at_once()
    {
        var registry = PartBench.RegistryOf(1, 2);
        _bench.Context.NextStatusMs = 400;
        Durability.SyncedOf(registry).ShouldBe(ReplicaRegistry.Empty);
        Durability.SyncStarting(VersionVector.Empty, registry);
        Durability.SyncedOf(registry).ShouldBe(ReplicaRegistry.Empty);
        Durability.SyncDone();
        Durability.SyncedOf(registry).ShouldBe(registry);
        _bench.Context.NextStatusMs.ShouldBe(0);
        Durability.SyncedOf(PartBench.RegistryOf(1, 2, 3)).ShouldBe(registry);
    }

    [Fact]
    public void Where_there_is_no_log_all_that_is_held_is_as_safe_as_it_can_be()
    {
        var durability = new PartBench(durable: false).Durability;
        durability.SyncedOf(Five).ShouldBe(Five);
        durability.SyncedOf(PartBench.RegistryOf(1)).Entries.Count.ShouldBe(1);
    }

    private long SyncedNumber(VersionVector held) => Durability.SyncedOf(held)[new(2)].Number;

    private void Sync(VersionVector held)
    {
        Durability.SyncStarting(held, ReplicaRegistry.Empty);
        Durability.SyncDone();
        Durability.SyncClaimed();
    }
}
