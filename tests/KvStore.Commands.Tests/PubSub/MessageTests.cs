using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Commands.Tests.PubSub;

/// <summary>Messages: who gets them, in which form, and where they stand between replies.</summary>
public sealed class MessageTests : IDisposable
{
    private readonly TestStore _store = new();
    private readonly ClientSession _other = TestStore.Connect(4);

    public void Dispose() => _store.Dispose();

    [Fact]
    public void A_message_comes_in_the_form_of_the_connection_that_reads_it()
    {
        var (resp3, text) = (TestStore.Connect(5), TestStore.Connect(6));
        _store.Resp("SUBSCRIBE", "news");
        _store.SendAs(resp3, "HELLO 3\n");
        _store.SendAs(resp3, TestStore.Encode("SUBSCRIBE", "news"));
        _store.SendAs(text, "SUBSCRIBE news\n").ShouldBe("subscribe news 1\n");
        _store.SendAs(_other, "PUBLISH news hello\n").ShouldBe("3\n");
        Read(_store.Session).ShouldBe("*3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$5\r\nhello\r\n");
        Read(resp3).ShouldBe(">3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$5\r\nhello\r\n");
        Read(text).ShouldBe("message news hello\n");
    }

    [Fact]
    public void As_text_a_message_is_a_line_that_can_be_read_back()
    {
        _store.Send("SUBSCRIBE news \"two words\"\nPSUBSCRIBE n*\nSSUBSCRIBE part\n").ShouldBe(
            "subscribe news 1\nsubscribe \"two words\" 2\npsubscribe n* 3\nssubscribe part 1\n");
        _store.SendAs(
            _other,
            """
            PUBLISH news "a whole sentence"
            PUBLISH "two words" ""
            PUBLISH news "1\n2"
            SPUBLISH part x

            """);
        Read(_store.Session).ShouldBe(
            """
            message news a whole sentence
            pmessage n* news a whole sentence
            message "two words" ""
            message news "1\n2"
            pmessage n* news "1\n2"
            smessage part x

            """);
        _store.Send("GET a\n").ShouldStartWith("ERR Can't execute 'get': only (P|S)SUBSCRIBE / ");
        _store.Send("PING\nUNSUBSCRIBE\nUNSUBSCRIBE\n").ShouldBe(
            """
            PONG
            unsubscribe news 2
            unsubscribe "two words" 1
            unsubscribe (nil) 1

            """);
    }

    [Fact]
    public void Each_subscription_gets_the_message_once_and_kinds_do_not_mix()
    {
        _store.Resp("SUBSCRIBE", "news.1", "news.1");
        _store.Resp("PSUBSCRIBE", "news.*", "*.1", "other");
        _store.Resp("SSUBSCRIBE", "news.1");
        _store.SendAs(_other, "PUBLISH news.1 a\nPUBLISH news b\n").ShouldBe("3\n0\n");
        _store.SendAs(_other, "SPUBLISH news.1 c\nSPUBLISH news.2 d\n").ShouldBe("1\n0\n");
        Read(_store.Session).ShouldBe(
            TestStore.Encode("message", "news.1", "a")
            + TestStore.Encode("pmessage", "news.*", "news.1", "a")
            + TestStore.Encode("pmessage", "*.1", "news.1", "a")
            + TestStore.Encode("smessage", "news.1", "c"));
        _store.Channels.Forwarded.ShouldBe(["news.1: a", "news: b", "shard news.1: c", "shard news.2: d"]);
    }

    [Fact]
    public void A_message_stands_behind_the_replies_before_it_and_before_those_after_it()
    {
        _store.Send("HELLO 3\n");
        _store.Send(TestStore.Encode("SUBSCRIBE", "news"));
        _store.SendAs(_other, "PUBLISH news 1\n");
        var replies = _store.Send(
            TestStore.Encode("PING")
            + TestStore.Encode("PUBLISH", "news", "2")
            + TestStore.Encode("UNSUBSCRIBE", "news")
            + TestStore.Encode("PING"));
        replies.ShouldBe(
            Pushed("message", "news", "1") + "+PONG\r\n:1\r\n" + Pushed("message", "news", "2")
            + ">3\r\n$11\r\nunsubscribe\r\n$4\r\nnews\r\n:0\r\n+PONG\r\n");
        Read(_store.Session).ShouldBeEmpty();
    }

    [Fact]
    public void A_message_for_a_client_whose_command_waits_leaves_without_its_reply()
    {
        _store.Send("HELLO 3\n");
        _store.Send(TestStore.Encode("SUBSCRIBE", "news") + TestStore.Encode("SAVE")).ShouldBe(
            ">3\r\n$9\r\nsubscribe\r\n$4\r\nnews\r\n:1\r\n");
        _store.MayResume().ShouldBeFalse();
        _store.SendAs(_other, "PUBLISH news hello\n");
        _store.Parts.Ready.RunNext().ShouldBeTrue();
        _store.Resume().ShouldBe(Pushed("message", "news", "hello"));
        _store.IsSuspended.ShouldBeTrue();
        _store.ServerInfo.Snapshots.End();
        _store.Resume().ShouldBe("+OK\r\n");
    }

    [Fact]
    public void A_subscriber_that_does_not_keep_up_is_cut_off_and_the_others_go_on()
    {
        var slow = TestStore.Connect(5, maxBytes: 1_000);
        _store.SendAs(slow, "SUBSCRIBE news\nPSUBSCRIBE n*\n");
        _store.Resp("SUBSCRIBE", "news");
        for (var i = 0; i < 100; i++)
            _store.SendAs(_other, "PUBLISH news 0123456789\n");
        _store.Channels.CutOff.ShouldBe([slow]);
        ((TestPushes)slow.Pushes!).IsCutOff.ShouldBeTrue();
        Read(_store.Session).Length.ShouldBe(100 * TestStore.Encode("message", "news", "0123456789").Length);
        _store.SendAs(_other, "PUBSUB NUMSUB news\nPUBSUB NUMPAT\n").ShouldBe("news\n1\n\n0\n");
        _store.SendAs(_other, "INFO stats\n").ShouldContain("client_output_buffer_limit_disconnections:1\n");
    }

    [Fact]
    public void RESET_and_QUIT_end_all_subscriptions()
    {
        foreach (var end in (string[])["RESET", "QUIT"])
        {
            var session = TestStore.Connect(5);
            _store.SendAs(session, "SUBSCRIBE a b\nPSUBSCRIBE a*\nSSUBSCRIBE a\n");
            _store.SendAs(_other, "INFO stats\n").ShouldContain(
                "pubsub_channels:2\npubsub_patterns:1\npubsubshard_channels:1\n");
            _store.ServerInfo.Sessions.Add(session);
            _store.SendAs(_other, "CLIENT LIST TYPE pubsub\n").ShouldContain(" flags=P db=0 sub=2 psub=1 ssub=1 ");
            _store.SendAs(_other, "CLIENT LIST TYPE normal\n").ShouldNotContain("id=5 ");
            _store.SendAs(session, end + "\n", end == "QUIT");
            _store.SendAs(_other, "PUBSUB CHANNELS\nPUBSUB NUMPAT\nPUBSUB SHARDCHANNELS\n").ShouldBe("\n0\n\n");
            _store.SendAs(_other, "PUBLISH a x\nSPUBLISH a x\n").ShouldBe("0\n0\n");
            session.IsSubscribed.ShouldBeFalse();
            _store.ServerInfo.Sessions.Remove(session);
        }
    }

    [Fact]
    public void What_a_client_can_make_the_node_hold_is_bounded()
    {
        _store.Send($"PUBLISH {new string('c', 64 * 1024)}x hello\n").ShouldContain("kv.limits.line");
        foreach (var publish in (string[])["PUBLISH", "SPUBLISH"])
        {
            _store.Resp(publish, new string('c', 65_537), "hello").ShouldBe(
                "-ERR key of 65537 bytes exceeds kv.limits.key (65536 bytes)\r\n");
        }
        var subscriptions = _store.Channels.Subscriptions;
        var name = new byte[4 << 20];
        for (; name[0] < 15; name[0]++)
            subscriptions.Subscribe(_store.Session, (SubscriptionKind)(name[0] % 3), name).ShouldBeTrue();
        _store.Resp("SUBSCRIBE", new string('c', name.Length)).ShouldBe(
            "-ERR subscription names are limited to 67108864 bytes\r\n");
        _store.Send("RESET\nSUBSCRIBE a\n").ShouldBe("RESET\nsubscribe a 1\n");
    }

    private static string Pushed(params string[] words) => ">" + TestStore.Encode(words)[1..];

    private static string Read(ClientSession session) => ((TestPushes)session.Pushes!).Take();
}
