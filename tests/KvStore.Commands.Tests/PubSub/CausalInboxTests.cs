using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Serving.Messaging;

namespace KvStore.Commands.Tests.PubSub;

public sealed class CausalInboxTests
{
    private static readonly IncarnationId Origin = new(9);

    private readonly List<long> _delivered = [];
    private readonly List<long> _fetched = [];
    private readonly CausalInbox _inbox;
    private long _applied;

    public CausalInboxTests() => _inbox = new(
        position => position[Origin].Number <= _applied,
        position => _fetched.Add(position[Origin].Number),
        batch => _delivered.Add(batch.Number),
        missed: static _ => { });

    [Fact]
    public void A_batch_waits_for_its_writes_and_holds_back_only_its_own_sender()
    {
        _inbox.Receive(Batch(1, after: 5), nowMs: 0);
        _inbox.Receive(Batch(2, after: 0), nowMs: 0);
        _inbox.Receive(Batch(7, after: 0) with { Sender = new(2) }, nowMs: 0);
        _delivered.ShouldBe([7]);

        _applied = 5;
        _inbox.Release(nowMs: 1);

        _delivered.ShouldBe([7, 1, 2]);
    }

    [Fact]
    public void Overdue_writes_are_fetched_and_at_last_the_batch_is_delivered_without_them()
    {
        _inbox.Receive(Batch(1, after: 5), nowMs: 0);
        _inbox.Tick(CausalInbox.FetchAfterMs - 1);
        _fetched.ShouldBeEmpty();

        _inbox.Tick(CausalInbox.MaxWaitMs - 1);
        _fetched.ShouldBe([5]);
        _delivered.ShouldBeEmpty();

        _inbox.Tick(CausalInbox.MaxWaitMs);
        _delivered.ShouldBe([1]);
    }

    [Fact]
    public void A_full_queue_delivers_its_oldest_batch_early()
    {
        var messages = new byte[CausalInbox.MaxQueuedBytes / 3];
        for (var number = 1; number <= 3; number++)
            _inbox.Receive(Batch(number, after: 5) with { Messages = messages }, nowMs: 0);

        _delivered.ShouldBe([1]);
    }

    [Fact]
    public void Repeated_and_reordered_batches_are_delivered_at_most_once_and_in_order()
    {
        var random = new Random(1);
        for (var number = 1; number <= 1000; number++)
        {
            var arrived = Math.Max(1, number - random.Next(4));
            _inbox.Receive(Batch(arrived, after: arrived), nowMs: 0);
            _applied = Math.Max(_applied, number - random.Next(20));
            _inbox.Release(nowMs: 0);
            _delivered.LastOrDefault().ShouldBeLessThanOrEqualTo(_applied);
        }

        _delivered.Count.ShouldBeGreaterThan(300);
        _delivered.ShouldBe(_delivered.Distinct().Order());
    }

    private static PublishedBatch Batch(long number, long after) =>
        new(new(1), number, new VersionVector([new(Origin, new OriginMark(after, 0))]), default);
}
