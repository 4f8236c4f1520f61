using KvStore.Core.Replication.Messages;
using KvStore.Serving.Forwarding.Links;

namespace KvStore.Commands.Tests.Routing;

public sealed class LinkTests
{
    private const int SegmentBytes = 64;

    private static readonly LinkAddress Address = new(new(1), new(2), Link: 1, IsFromCaller: true);

    [Fact]
    public void Every_frame_arrives_once_and_in_order_despite_loss_duplication_and_reordering()
    {
        for (var seed = 0; seed < 100; seed++)
        {
            var random = new Random(seed);
            List<LinkSegment> inFlight = [];
            Link[] ends = [Open(Address, inFlight), Open(Address.Reversed(), inFlight)];
            List<string>[] sent = [[], []], received = [[], []];
            for (var step = 0; step < 400 || !sent.Zip(received).All(p => p.First.Count == p.Second.Count); step++)
            {
                step.ShouldBeLessThan(200_000, $"seed {seed}");
                var side = random.Next(2);
                if (step < 400 && random.Next(8) == 0)
                {
                    var frame = new byte[random.Next(3 * SegmentBytes)];
                    random.NextBytes(frame);
                    sent[side].Add(Convert.ToHexString(frame));
                    ends[side].Write(frame);
                }
                else if (inFlight.Count == 0 || random.Next(20) == 0)
                {
                    ends[side].Tick(100);
                }
                else if (TakeUnreliably(inFlight, random) is { } segment)
                {
                    var from = segment.Address.IsFromCaller ? 0 : 1;
                    ends[1 - from].Receive(segment, frame => received[from].Add(Convert.ToHexString(frame.Span)));
                }
                ends[side].Flush();
            }
            received.ShouldBe(sent, $"seed {seed}");
        }
    }

    [Fact]
    public void No_more_than_the_window_is_in_flight()
    {
        List<LinkSegment> inFlight = [];
        var link = Open(Address, inFlight);
        link.Write(new byte[100 * SegmentBytes]);
        link.Flush();
        inFlight.Select(static segment => segment.Bytes.Length).ShouldBe(Enumerable.Repeat(SegmentBytes, 16));
    }

    [Fact]
    public void A_lost_segment_is_repeated_with_the_next_tick_once_a_silent_peer_is_heard_again()
    {
        List<LinkSegment> inFlight = [];
        var link = Open(Address, inFlight);
        link.Write("frame"u8);
        link.Flush();
        for (var tick = 0; tick < 20; tick++)
            link.Tick(100);
        inFlight.Clear();

        var heartbeat = new LinkSegment(Address.Reversed(), Number: 0, Acknowledged: 0, CalleeMs: 1, Bytes: default);
        link.Receive(heartbeat, static _ => { });
        link.Tick(100);

        inFlight.ShouldContain(static segment => segment.Number == 1);
    }

    [Fact]
    public void A_small_segment_is_repeated_without_backoff_while_the_peer_is_heard()
    {
        List<LinkSegment> inFlight = [];
        var link = Open(Address, inFlight);
        link.Write("frame"u8);
        link.Flush();
        for (var tick = 0; tick < 30; tick++)
        {
            link.Receive(new(Address.Reversed(), Number: 0, Acknowledged: 0, CalleeMs: 1, default), static _ => { });
            link.Tick(100);
        }

        inFlight.Count(static segment => segment.Number == 1).ShouldBe(11);
    }

    private static Link Open(LinkAddress address, List<LinkSegment> inFlight) =>
        new(address, SegmentBytes, static () => 1, message => inFlight.Add((LinkSegment)message));

    private static LinkSegment? TakeUnreliably(List<LinkSegment> inFlight, Random random)
    {
        var at = random.Next(4) == 0 ? random.Next(inFlight.Count) : 0;
        var segment = inFlight[at];
        if (random.Next(5) > 0)
            inFlight.RemoveAt(at);
        return random.Next(5) > 0 ? segment : null;
    }
}
