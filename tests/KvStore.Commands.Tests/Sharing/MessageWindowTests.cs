using KvStore.Serving.Messaging;

namespace KvStore.Commands.Tests.Sharing;

public sealed class MessageWindowTests
{
    private readonly LinkedNodes _nodes = new(3);

    private PeerLinks Links => _nodes[0].Links;

    [Fact]
    public void A_few_messages_cause_no_update()
    {
        Publish(PeerLinks.MarkBytes - 1);

        (Links.Window.IsFull, _nodes.InFlight.Count).ShouldBe((false, 0));
    }

    [Fact]
    public void An_acknowledgement_covers_only_the_messages_before_its_update_even_if_it_is_repeated()
    {
        Publish(PeerLinks.WindowBytes);
        Publish(PeerLinks.WindowBytes);

        _nodes.Deliver(0);
        _nodes.Deliver(0, keepsCopy: true);
        _nodes.Deliver(0);

        Links.Window.IsFull.ShouldBeTrue();
        Links.Window.Awaited.ShouldBe([$"{_nodes[1].Id}"]);
        _nodes.Settle();
        Links.Window.IsFull.ShouldBeFalse();
    }

    [Theory]
    [InlineData(10, 8)]
    [InlineData(100, 4)]
    [InlineData(1_000, 2)]
    public void The_window_follows_the_rate_at_which_the_peer_takes_messages(long tookMs, int marks)
    {
        Links.FlightMsOf = static _ => 50;
        Publish(PeerLinks.WindowBytes);
        _nodes.Tick(tookMs);
        _nodes.Settle();

        Publish((marks * PeerLinks.MarkBytes) - 1);
        Links.Window.IsFull.ShouldBeFalse();
        Publish(1);
        Links.Window.IsFull.ShouldBeTrue();
    }

    [Fact]
    public void A_silent_peer_is_awaited_only_once()
    {
        Publish(PeerLinks.WindowBytes);
        _nodes.Tick(Links.PatienceMs - 1);
        Links.Window.IsFull.ShouldBeTrue();

        _nodes.Tick(1);
        Publish(PeerLinks.WindowBytes);

        Links.Window.IsFull.ShouldBeFalse();
    }

    [Fact]
    public void A_lagging_peer_is_not_awaited()
    {
        Links.IsHealthy = static _ => false;

        Publish(PeerLinks.WindowBytes);

        Links.Window.IsFull.ShouldBeFalse();
    }

    [Fact]
    public void A_subscription_after_an_empty_update_still_waits_for_its_own()
    {
        _nodes.Stop(_nodes[2]);
        _nodes.Settle();
        Publish(PeerLinks.MarkBytes);

        _nodes[0].Subscribe("news");

        Links.AwaitPeers().IsOver.ShouldBeFalse();
    }

    private void Publish(long bytes)
    {
        Links.CountMessages(_nodes[1].Id, bytes);
        _nodes[0].Flush();
    }
}
