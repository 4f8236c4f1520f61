using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Serving.Messaging;

namespace KvStore.Commands.Tests.PubSub;

/// <summary>One node publishes to another, which gets every batch in order, or learns that it has not.</summary>
public sealed class MessageBacklogTests
{
    private const int Missed = -1;

    private static readonly IncarnationId Sender = new(1);

    private readonly List<PeerMessage> _inFlight = [];
    private readonly List<int> _seen = [];
    private readonly MessageBacklog _backlog;
    private readonly CausalInbox _inbox;
    private IncarnationId _receiver = new(2);
    private int _published;
    private long _nowMs;

    public MessageBacklogTests()
    {
        _backlog = new((_, message) => _inFlight.Add(message));
        _inbox = new(
            static _ => true, static _ => { }, batch => _seen.Add(BitConverter.ToInt32(batch.Messages.Span)),
            _ => _seen.Add(Missed));
    }

    public static TheoryData<int> Seeds => [.. Enumerable.Range(TestSeed.Value, 20)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Lost_repeated_and_reordered_batches_all_arrive_once_and_in_order(int seed)
    {
        var (random, isMember) = (new Random(seed), seed % 2 == 0);
        Meet(isMember);
        Settle();
        for (var step = 0; step < 2_000; step++)
        {
            var (action, at) = (random.Next(10), random.Next(_inFlight.Count));
            if (action < 2)
                Publish(isMember);
            else if (action < 3 || _inFlight.Count == 0)
                _backlog.Tick(Sender, Sender, _nowMs += 100);
            else if (action < 5)
                _inFlight.RemoveAt(at);
            else
                Deliver(at, keepsCopy: action == 5);
        }
        Settle();

        _seen.ShouldBe(Enumerable.Range(0, _published));
    }

    [Theory]
    [InlineData(4, MessageBacklog.MaxAbsenceMs)]
    [InlineData(MessageBacklog.MaxBytes, 0)]
    public void A_batch_that_is_no_longer_kept_is_reported_once(long bytes, long absenceMs)
    {
        Meet(isMember: true);
        Settle();
        _backlog.SetNodes([], [], _nowMs);
        Publish(isMember: true, bytes);
        _inFlight.Clear();
        _backlog.Tick(Sender, Sender, _nowMs += absenceMs);

        Meet(isMember: true);
        Publish(isMember: true);
        Settle();

        _seen.ShouldBe([Missed, 1]);
    }

    [Fact]
    public void A_batch_that_is_lost_before_the_first_mark_is_reported()
    {
        Meet(isMember: true);
        Publish(isMember: true);
        _inFlight.Clear();
        Publish(isMember: true);
        Settle();

        _seen.ShouldBe([1, Missed]);
    }

    [Fact]
    public void A_new_node_has_not_missed_what_was_published_before_it_came()
    {
        Publish(isMember: true);
        _inFlight.Clear();
        Meet(isMember: true);
        Publish(isMember: true);
        Settle();

        _seen.ShouldBe([1]);
    }

    [Theory]
    [InlineData(false, new[] { 0, 1 })]
    [InlineData(true, new[] { Missed, 1 })]
    public void A_receiver_that_begins_a_term_is_told_only_of_a_real_loss(bool isLost, int[] seen)
    {
        Meet(isMember: true);
        Settle();
        Publish(isMember: true);
        _inFlight.RemoveAll(_ => isLost);

        _receiver = new(3);
        Meet(isMember: true);
        Publish(isMember: true);
        Settle();

        _seen.ShouldBe(seen);
    }

    private void Meet(bool isMember) =>
        _backlog.SetNodes(isMember ? [_receiver] : [], isMember ? [] : [_receiver], _nowMs);

    private void Publish(bool isMember, long bytes = 4)
    {
        var messages = new byte[bytes];
        BitConverter.TryWriteBytes(messages, _published++);
        var batch = new PublishedBatch(Sender, Number: 0, VersionVector.Empty, messages);
        if (isMember)
            _inFlight.Add(_backlog.AddForGroup(batch));
        else
            _backlog.SendOutside(_receiver, batch);
    }

    private void Deliver(int at, bool keepsCopy = false)
    {
        var message = _inFlight[at];
        if (!keepsCopy)
            _inFlight.RemoveAt(at);
        if (message is PublishedBatch batch)
            _inbox.Receive(batch, _nowMs);
        else if (message is PublishedMark mark)
            _inFlight.Add(_inbox.Answer(mark, _receiver, _nowMs));
        else
            _backlog.Receive((PublishedReceipt)message);
    }

    private void Settle()
    {
        for (var tick = 0; tick < 4; tick++)
        {
            while (_inFlight.Count > 0)
                Deliver(0);
            _backlog.Tick(Sender, Sender, _nowMs += 100);
        }
        _inFlight.ShouldBeEmpty("nothing is sent at rest");
    }
}
