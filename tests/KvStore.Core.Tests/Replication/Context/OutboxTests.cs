using KvStore.Core.Replication.LogItems;

namespace KvStore.Core.Tests.Replication.Context;

/// <summary>What is written, and in which order.</summary>
public sealed class OutboxTests
{
    private static readonly ClockReservationItem First = new(1);
    private static readonly ClockReservationItem Second = new(2);
    private static readonly ReadyItem Urgent = new();

    [Fact]
    public void What_is_persisted_waits_for_the_flush_and_keeps_its_order()
    {
        var bench = new PartBench(durable: true);
        bench.Log.Persist(First);
        bench.Log.Persist(Second);
        bench.Context.Outbox.Items.ShouldBeEmpty();
        bench.Log.HasUnwritten.ShouldBeTrue();

        bench.Log.Flush();
        bench.Context.Outbox.Items.ShouldBe([First, Second]);
        bench.Log.HasUnwritten.ShouldBeFalse();
        bench.Log.Flush();
        bench.Context.Outbox.Items.Count.ShouldBe(2);
    }

    [Fact]
    public void What_is_persisted_now_goes_behind_what_waits()
    {
        var bench = new PartBench(durable: true);
        bench.Log.Persist(First);
        bench.Log.PersistNow(Urgent);
        bench.Log.Persist(Second);
        bench.Context.Outbox.Items.ShouldBe(new LogItem[] { First, Urgent });
        bench.Log.Flush();
        bench.Context.Outbox.Items.ShouldBe(new LogItem[] { First, Urgent, Second });
    }

    [Fact]
    public void Where_there_is_no_log_nothing_is_written_and_nothing_waits()
    {
        var bench = new PartBench(durable: false);
        bench.Log.Persist(First);
        bench.Log.PersistNow(Urgent);
        bench.Log.HasUnwritten.ShouldBeFalse();
        bench.Log.Flush();
        bench.Context.Outbox.Items.ShouldBeEmpty();
    }
}
