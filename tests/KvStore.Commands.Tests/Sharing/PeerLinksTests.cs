using KvStore.Serving.Messaging;
using KvStore.Serving.Views;

namespace KvStore.Commands.Tests.Sharing;

/// <summary>Subscriber counts across nodes, and the links that carry them.</summary>
[Trait("Category", "Gate")]
public sealed class PeerLinksTests
{
    private readonly LinkedNodes _nodes = new(3);

    [Fact]
    public void A_message_counts_the_channels_and_patterns_of_all_nodes()
    {
        _nodes[0].Subscribe("news");
        _nodes[1].Subscribe("news");
        _nodes[1].Subscribe("n*", SubscriptionKind.Pattern);
        _nodes[2].Subscribe("n*", SubscriptionKind.Pattern);
        _nodes[2].Subscribe("x*", SubscriptionKind.Pattern);
        _nodes[2].Subscribe("news", SubscriptionKind.ShardChannel);
        _nodes.Settle();

        var subscriptions = _nodes[0].Subscriptions;
        subscriptions.Publish(isSharded: false, "news"u8, []).ShouldBe(4);
        subscriptions.Publish(isSharded: true, "news"u8, []).ShouldBe(1);
        subscriptions.NamesInCluster(SubscriptionKind.Channel).Count().ShouldBe(1);
        subscriptions.NamesInCluster(SubscriptionKind.Pattern).Count().ShouldBe(2);
    }

    [Fact]
    public void Subscribers_are_not_counted_once_their_connection_or_their_node_is_gone()
    {
        _nodes.Nodes.ForEach(static node => node.Subscribe("news"));
        _nodes.Settle();
        _nodes[0].Count("news").ShouldBe(3);

        _nodes[1].Subscriptions.Leave(_nodes[1].Client);
        _nodes.Settle();
        _nodes[0].Count("news").ShouldBe(2);

        _nodes.Stop(_nodes[2]);
        _nodes[0].Count("news").ShouldBe(1);
    }

    [Fact]
    public void A_wait_ends_only_when_every_peer_has_the_change()
    {
        _nodes[0].Subscribe("first");
        _nodes.Tick(0);
        _nodes[0].Subscribe("second");
        var wait = _nodes[0].Links.AwaitPeers();

        while (!wait.IsOver)
            _nodes.Deliver(0);

        _nodes.Nodes.ShouldAllBe(static node => node.Count("second") == 1);
    }

    [Fact]
    public void A_healthy_peer_is_awaited_for_longer()
    {
        _nodes[0].Subscribe("news");
        var wait = _nodes[0].Links.AwaitPeers();
        _nodes.Settle(loses: update => update.Receiver == _nodes[2].Id);

        _nodes.Tick(_nodes[0].Links.PatienceMs - 1);
        wait.IsOver.ShouldBeFalse();
        _nodes.Tick(1);
        wait.IsOver.ShouldBeTrue();
    }

    [Fact]
    public void A_silent_peer_delays_clients_only_once()
    {
        var silent = _nodes[2].Id;
        _nodes[0].Links.IsHealthy = peer => peer != silent;
        _nodes[0].Subscribe("first");
        var first = _nodes[0].Links.AwaitPeers();
        _nodes.Settle(loses: update => update.Receiver == silent);
        _nodes.Tick(PeerLinks.GraceMs - 1);
        first.IsOver.ShouldBeFalse();
        _nodes.Tick(1);
        first.IsOver.ShouldBeTrue();

        _nodes[0].Subscribe("second");
        var second = _nodes[0].Links.AwaitPeers();
        second.IsOver.ShouldBeFalse();
        _nodes.Settle(loses: update => update.Receiver == silent);
        second.IsOver.ShouldBeTrue();
    }

    [Fact]
    public void A_repeated_update_does_not_undo_a_later_one()
    {
        _nodes[0].Subscribe("news");
        _nodes.Tick(0);
        var early = _nodes.InFlight.ToList();
        _nodes[0].Unsubscribe("news");
        _nodes.Settle();

        _nodes.InFlight.AddRange(early);
        _nodes.Settle();

        _nodes.Nodes.ShouldAllBe(static node => node.Count("news") == 0);
    }

    [Fact]
    public void An_update_of_an_earlier_link_is_ignored()
    {
        // The second update of its link, which is also the number that the next link will expect.
        _nodes[0].Subscribe("news");
        _nodes.Tick(0);
        var early = _nodes.InFlight.ToList();
        _nodes.InFlight.Clear();
        _nodes[0].Unsubscribe("news");
        _nodes[1].See();
        _nodes.SeeAll();
        _nodes.Heal();

        _nodes.InFlight.AddRange(early);
        _nodes.Settle();

        _nodes[1].Count("news").ShouldBe(0);
    }

    [Fact]
    public void A_peer_that_is_too_far_behind_starts_over_with_a_full_copy()
    {
        var name = new string('x', 1 << 20);
        _nodes[0].Subscribe("kept");
        _nodes.Settle(loses: static _ => true);
        var epoch = 0L;
        for (var i = 0; i <= PeerLinks.MaxQueuedBytes >> 20; i++)
        {
            _nodes[0].Subscribe(name + i);
            _nodes[0].Unsubscribe(name + i);
        }
        _nodes.Settle(loses: update =>
        {
            epoch = Math.Max(epoch, update.Epoch);
            update.Items.ShouldAllBe(static item => item.Name.Length < 100);
            return false;
        });

        epoch.ShouldBeGreaterThan(2);
        _nodes[1].Count("kept").ShouldBe(1);
    }

    [Fact]
    public void An_item_that_no_message_can_carry_does_not_block_the_link()
    {
        var name = new string('x', 3 << 20);
        _nodes[0].Subscribe(name);
        _nodes[0].Subscribe("news");
        _nodes.Settle();

        (_nodes[1].Count(name), _nodes[1].Count("news")).ShouldBe((0, 1));
    }

    [Fact]
    public void The_names_of_a_peer_are_counted_up_to_a_limit()
    {
        var peers = new PeerSubscriptions(maxBytes: 100);
        peers.Set(new(1), SubscriptionKind.Channel, [1], 5);
        peers.Set(new(1), SubscriptionKind.Channel, [2], 5);
        peers.Names(SubscriptionKind.Channel).ShouldHaveSingleItem().ShouldBe([1]);

        peers.Set(new(1), SubscriptionKind.Channel, [1], 0);
        peers.Set(new(1), SubscriptionKind.Channel, [2], 6);
        peers.CountSubscribers(SubscriptionKind.Channel, [2]).ShouldBe(6);
    }

    [Fact]
    public void Nodes_agree_and_fall_silent_after_loss_duplication_reordering_and_one_sided_suspicion()
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var (nodes, random) = (new LinkedNodes(3), new Random(seed));
            for (var step = 0; step < 400; step++)
                Disturb(nodes, random);
            nodes.SeeAll();
            nodes.Heal();

            foreach (var name in Enumerable.Range(0, 12).Select(static i => $"channel-{i}"))
            {
                var subscribers = nodes.Nodes.Count(node => node.Subscriptions.Names(SubscriptionKind.Channel)
                    .Any(own => System.Text.Ascii.Equals(own, name)));
                nodes.Nodes.Select(node => node.Count(name)).ShouldAllBe(count => count == subscribers, $"seed {seed}");
            }
            nodes.Nodes.Select(static node => string.Join(' ', node.ScriptTexts)).Distinct(StringComparer.Ordinal)
                .ShouldHaveSingleItem($"seed {seed}");
            nodes.Tick(60_000);
            nodes.InFlight.ShouldBeEmpty($"seed {seed}");
        }
    }

    private static void Disturb(LinkedNodes nodes, Random random)
    {
        var node = nodes[random.Next(3)];
        var message = random.Next(nodes.InFlight.Count);
        switch (random.Next(100))
        {
            case < 12:
                node.Subscribe($"channel-{random.Next(12)}");
                break;
            case < 20:
                node.Unsubscribe($"channel-{random.Next(12)}");
                break;
            case < 24:
                node.Load(new string('s', 1 + random.Next(20)));
                break;
            case < 25:
                node.Scripts.Flush();
                break;
            case < 26:
                nodes.Stop(node);
                nodes.Start();
                break;
            case < 28:
                node.See([.. nodes.Nodes.Where(other => other != node && random.Next(2) == 0)]);
                break;
            case < 32:
                nodes.SeeAll();
                break;
            case < 42 when nodes.InFlight.Count > 0:
                nodes.InFlight.RemoveAt(message);
                break;
            case < 88 when nodes.InFlight.Count > 0:
                nodes.Deliver(message, keepsCopy: random.Next(4) == 0);
                break;
            default:
                nodes.Tick();
                break;
        }
    }
}
