using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Tests.Replication.Context;

/// <summary>No version is stamped above a clock that is on disk.</summary>
public sealed class ClockReservationTests
{
    private readonly PartBench _bench = new(durable: true);

    [Fact]
    public void Nothing_may_be_stamped_before_a_reservation_is_synced()
    {
        _bench.Clock.MayStamp.ShouldBeFalse();
        _bench.Clock.MayStampOrExtend().ShouldBeFalse("it is asked for, and not on disk yet");
        Asked().ShouldBe([PartBench.ClockAt(PartBench.StartMs + 1_000)]);
        _bench.Durability.SyncStarting(VersionVector.Empty, ReplicaRegistry.Empty);
        _bench.Clock.MayStamp.ShouldBeFalse();
        _bench.Durability.SyncDone();
        _bench.Clock.MayStamp.ShouldBeTrue();
        _bench.Clock.Stamp().Clock.ShouldBe(PartBench.ClockAt(PartBench.StartMs));
    }

    [Fact]
    public void A_version_beyond_it_extends_it_and_is_held_back_until_that_is_synced()
    {
        Reserve();
        _bench.Pass(999);
        _bench.Clock.Stamp();
        _bench.Clock.IsExceeded.ShouldBeFalse();
        _bench.Pass(1);
        var version = _bench.Clock.Stamp();
        Asked()[^1].ShouldBeGreaterThan(version.Clock);
        _bench.Durability.SyncStarting(VersionVector.Empty, ReplicaRegistry.Empty);
        _bench.Clock.IsExceeded.ShouldBeTrue();

        // The sync in flight does not cover a version that is beyond the reservation which it writes.
        _bench.Pass(1_000);
        _bench.Clock.Stamp();
        _bench.Durability.SyncDone();
        _bench.Clock.IsExceeded.ShouldBeTrue();
        _bench.Durability.SyncStarting(VersionVector.Empty, ReplicaRegistry.Empty);
        _bench.Durability.SyncDone();
        _bench.Clock.IsExceeded.ShouldBeFalse();
    }

    [Theory]
    [InlineData(899, true)]
    [InlineData(900, false)]
    public void A_batch_is_executed_while_a_tenth_of_a_second_is_left(long passedMs, bool mayStamp)
    {
        Reserve();
        _bench.Pass(passedMs);
        _bench.Clock.MayStamp.ShouldBe(mayStamp);
    }

    [Fact]
    public void What_was_seen_of_others_counts_as_the_wall_clock_does()
    {
        Reserve();
        _bench.Context.Clock.Observe(PartBench.ClockAt(PartBench.StartMs + 5_000));
        _bench.Clock.MayStamp.ShouldBeFalse();
        _bench.Clock.Extend();
        Asked()[^1].ShouldBe(PartBench.ClockAt(PartBench.StartMs + 6_000));
    }

    [Fact]
    public void One_that_suffices_and_is_on_its_way_is_not_asked_for_again()
    {
        _bench.Clock.Extend();
        _bench.Clock.Extend();
        Asked().Count.ShouldBe(1);
        _bench.Pass(900);
        _bench.Clock.Extend();
        Asked().Count.ShouldBe(2, "what is on its way is used up by now");
    }

    [Fact]
    public void A_sync_covers_what_was_asked_for_when_it_began()
    {
        _bench.Durability.SyncStarting(VersionVector.Empty, ReplicaRegistry.Empty);
        _bench.Clock.Extend();
        _bench.Durability.SyncDone();
        _bench.Clock.MayStamp.ShouldBeFalse();
    }

    [Fact]
    public void It_is_claimed_when_a_start_would_miss_it()
    {
        _bench.Clock.Extend();
        _bench.Clock.Greatest.ShouldBe(PartBench.ClockAt(PartBench.StartMs + 1_000));
        _bench.Durability.SyncStarting(VersionVector.Empty, ReplicaRegistry.Empty);
        _bench.Durability.SyncDone();
        _bench.Clock.Claimed.ShouldBe(0UL);
        _bench.Durability.SyncClaimed();
        _bench.Clock.Claimed.ShouldBe(PartBench.ClockAt(PartBench.StartMs + 1_000));
    }

    [Fact]
    public void It_is_kept_ahead_while_there_are_writes()
    {
        Reserve();
        _bench.Clock.KeepAhead(hasTombstones: false);
        Asked().Count.ShouldBe(1, "nothing was written yet");
        _bench.Clock.Stamp();
        _bench.Pass(500);
        _bench.Clock.KeepAhead(hasTombstones: false);
        Asked().Count.ShouldBe(1, "half of it is left");
        _bench.Pass(1);
        _bench.Clock.KeepAhead(hasTombstones: false);
        Asked().Count.ShouldBe(2);
        _bench.Pass(9_499);
        _bench.Clock.KeepAhead(hasTombstones: false);
        Asked().Count.ShouldBe(2, "the last write is ten seconds ago");
    }

    [Fact]
    public void Where_nothing_is_written_it_follows_what_others_stamp_as_long_as_there_are_tombstones()
    {
        _bench.Context.Clock.Observe(PartBench.ClockAt(PartBench.StartMs));
        _bench.Clock.KeepAhead(hasTombstones: false);
        Asked().ShouldBeEmpty();
        _bench.Clock.KeepAhead(hasTombstones: true);
        Asked().Count.ShouldBe(1);
        Reserve();
        _bench.Clock.KeepAhead(hasTombstones: true);
        Asked().Count.ShouldBe(1, "it covers all that was seen");
    }

    [Fact]
    public void Where_there_is_no_log_nothing_is_reserved()
    {
        var bench = new PartBench(durable: false);
        bench.Clock.MayStamp.ShouldBeTrue();
        bench.Clock.Extend();
        bench.Clock.Stamp();
        bench.Clock.KeepAhead(hasTombstones: true);
        bench.Log.HasUnwritten.ShouldBeFalse();
    }

    private void Reserve()
    {
        _bench.Clock.Extend();
        _bench.Sync();
    }

    private List<ulong> Asked()
    {
        _bench.Log.Flush();
        return [.. _bench.Context.Outbox.Items.OfType<ClockReservationItem>().Select(static i => i.Clock)];
    }
}
