using System.Buffers.Binary;
using System.Text;
using System.Text.RegularExpressions;
using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Protocol.Peer;
using KvStore.Serving.Messaging;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Commands.Tests.PubSub;

/// <summary>A subscriber of the channel "c" comes from node 2. Node 3 publishes, two messages in each batch.</summary>
public sealed partial class BookmarkTests
{
    private static readonly IncarnationId Former = new(2), Sender = new(3);

    private readonly Subscriptions _node = new TestChannels().Subscriptions;
    private readonly ClientSession _session = TestStore.Connect(1);

    [Theory]
    [InlineData(1, 1, "1b 2a 2b 3a 3b")]
    [InlineData(2, 2, "3a 3b")]
    [InlineData(3, 1, "3b")]
    public void It_gets_each_message_after_its_position_once(int batch, int place, string messages)
    {
        _node.Bookmarks.Recent.Meet(Former);
        Deliver(1, 2);

        TryResume(RecentMessages.CountOf(batch, place)).ShouldBeTrue();
        Deliver(3);

        Messages().ShouldBe(messages);
    }

    [Fact]
    public void Of_a_sender_that_its_node_never_heard_it_gets_the_messages_since_that_node_came()
    {
        Deliver(1);
        _node.Bookmarks.Recent.Meet(Former);
        Deliver(2);

        TryResume(count: null).ShouldBeTrue();

        Messages().ShouldBe("2a 2b");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void It_is_refused_if_a_later_message_is_no_longer_kept(bool knowsSender)
    {
        _node.Bookmarks.Recent.Meet(Former);
        Deliver(1, 2);
        _node.Bookmarks.Tick(RecentMessages.LifetimeMs);

        TryResume(knowsSender ? RecentMessages.CountOf(2, 1) : null).ShouldBeFalse();
    }

    [Fact]
    public void It_is_refused_if_a_later_message_never_came_here()
    {
        _node.Bookmarks.Recent.Meet(Former);
        Deliver(3);

        TryResume(RecentMessages.CountOf(1, 2)).ShouldBeFalse();
    }

    [Fact]
    public void It_is_refused_by_a_node_that_began_after_its_own_had_gone() => TryResume(count: null).ShouldBeFalse();

    [GeneratedRegex(@"message\r\n\$1\r\nc\r\n\$2\r\n(?<text>..)", RegexOptions.None, 1000)]
    private static partial Regex Message();

    private string Messages() => string.Join(
        ' ', Message().Matches(((TestPushes)_session.Pushes!).Take()).Select(static m => m.Groups["text"].Value));

    private void Deliver(params int[] batches)
    {
        foreach (var number in batches)
        {
            var messages = new PublishedMessages.Collector();
            foreach (var letter in "ab")
                messages.Add(isSharded: false, "c"u8, Encoding.ASCII.GetBytes($"{number}{letter}"));
            var batch = new PublishedBatch(Sender, number, VersionVector.Empty, messages.Take());
            _node.Bookmarks.Deliver(batch, isClusterMode: false, nowMs: 0);
        }
    }

    private bool TryResume(long? count)
    {
        _node.Subscribe(_session, SubscriptionKind.Channel, "c"u8);
        var position = new byte[32];
        BinaryPrimitives.WriteUInt128BigEndian(position, Former.Value);
        BinaryPrimitives.WriteUInt128BigEndian(position.AsSpan(16), new(Sender.Value, (ulong)(count ?? 0)));
        return _node.TryResume(_session, position.AsSpan(0, count is null ? 16 : 32));
    }
}
