using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;
using KvStore.Protocol.Peer;

namespace KvStore.Protocol.Tests.Peer;

public sealed class PacedQueueTests
{
    private const int WindowBytes = 400;

    private static readonly Marker Small = new(new(1), 2, IsEcho: false);

    private readonly Queue<PeerMessage> _wire = new();
    private readonly PacedQueue _queue;

    public PacedQueueTests() => _queue = new(static () => new(1), WindowBytes, maxBytes: 1_000, _wire.Enqueue);

    [Fact]
    public void Only_a_window_is_in_flight_and_later_messages_keep_their_place()
    {
        Add(Large(1), Small, Large(2));

        _wire.OfType<MessagePart>().Sum(static part => part.Bytes.Length).ShouldBeInRange(WindowBytes, 500);
        Deliver().ShouldBe(Texts(Large(1), Small, Large(2)));
        _queue.IsEmpty.ShouldBeTrue();
    }

    [Fact]
    public void A_lost_window_costs_only_its_message()
    {
        Add(Large(1), Large(2));
        _wire.Clear();
        _queue.Tick();
        _queue.Tick();

        Deliver().ShouldBe(Texts(Large(2)));
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(2, true)]
    public void Parts_are_joined_only_without_a_gap_or_a_duplicate(int copies, bool arrives)
    {
        Add(Large(1));

        Deliver(part => part.Offset is > 200 and <= 300 ? copies : 1).ShouldBe(arrives ? Texts(Large(1)) : []);
    }

    [Fact]
    public void Parts_that_overtake_each_other_are_joined()
    {
        Add(Large(1));
        var window = _wire.Reverse().ToList();
        _wire.Clear();
        window.ForEach(_wire.Enqueue);

        Deliver().ShouldBe(Texts(Large(1)));
    }

    [Fact]
    public void A_full_queue_drops_large_messages_and_still_takes_small_ones()
    {
        Add(Large(1), Large(2), Large(3), Small);

        Deliver().ShouldBe(Texts(Large(1), Large(2), Small));
    }

    [Theory]
    [InlineData(9, false)]
    [InlineData(10, true)]
    public void A_transfer_is_long_by_its_own_time_and_not_by_that_of_earlier_ones(int ticks, bool isLong)
    {
        var incoming = new IncomingMessage();
        for (var number = 1; number <= 3; number++)
        {
            _queue.Add(new(Large(number), number), _wire.Enqueue);
            incoming.Add((MessagePart)_wire.Peek(), ulong.MaxValue);
            for (var i = 0; i < ticks; i++)
            {
                _queue.Tick();
                incoming.Tick();
            }

            (_queue.IsLong, incoming.IsLong).ShouldBe((isLong, isLong));
            Deliver();
        }
    }

    private static Mutations Large(int number)
    {
        var (origin, value) = (new IncarnationId(1), new byte[2_000]);
        new Random(number).NextBytes(value);
        var records = new byte[EntryRecord.MaxSize(0, value.Length)];
        var length = EntryRecord.OfReceipt(new(1, origin), value).Write(records, origin);
        return new(origin, number, Count: 1, records.AsMemory(0, length));
    }

    private static string[] Texts(params PeerMessage[] messages) =>
        [.. messages.Select(static message => Convert.ToHexString(PeerCodec.Encode(message)))];

    private void Add(params PeerMessage[] messages)
    {
        foreach (var message in messages)
            _queue.Add(new(message, (message as Mutations)?.First ?? 0), _wire.Enqueue);
    }

    private string[] Deliver(Func<MessagePart, int>? copies = null)
    {
        var (incoming, whole) = (new IncomingMessage(), new List<PeerMessage?>());
        while (_wire.TryDequeue(out var message))
        {
            if (message is WindowProbe probe)
                _queue.OnEcho(probe.Position);
            else if (message is MessagePart part)
                whole.AddRange(Enumerable.Repeat(part, copies?.Invoke(part) ?? 1).Select(Join));
            else
                whole.Add(message);
        }
        return Texts([.. whole.OfType<PeerMessage>()]);

        PeerMessage? Join(MessagePart part) => incoming.Add(part, HybridClock.Limit);
    }
}
