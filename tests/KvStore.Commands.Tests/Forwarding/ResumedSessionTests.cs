using System.Text;
using KvStore.Commands.Tests.Routing;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Protocol.Peer;

namespace KvStore.Commands.Tests.Forwarding;

/// <summary>A client sends its unanswered commands again on another connection. The first leader is n1.</summary>
public sealed class ResumedSessionTests : IDisposable
{
    private const string ReplyLost =
        "-TIMEOUT the reply was lost with its connection; the command may have been applied";

    private readonly TestGroups _nodes = TestGroups.OfDefaultGroup("n1", "n2", "n3");

    public void Dispose() => _nodes.Dispose();

    [Theory]
    [InlineData("n1", "n1", false)]
    [InlineData("n1", "n2", false)]
    [InlineData("n2", "n3", false)]
    [InlineData("n1", "n2", true)]
    [InlineData("n1", "n3", true)]
    [InlineData("n2", "n2", true)]
    [InlineData("n2", "n3", true)]
    public void Commands_that_have_run_get_their_first_replies_and_the_rest_run(string from, string to, bool isKilled)
    {
        string[] commands = ["GET n", "INCR n", "MULTI", "INCR n", "RPUSH q a", "EXEC", "LPOP q", "INCR n"];
        const string Replies = "$-1 :1 +OK +QUEUED +QUEUED *2 :2 :1 $1 a";
        Begin(from).Resp(commands[..^1]).ShouldBe(Replies);
        if (isKilled)
            KillLeader();

        Resume(to, "0 8", ":7").Resp(commands).ShouldBe($"{Replies} :3");
    }

    [Theory]
    [InlineData("n1")]
    [InlineData("n2")]
    public void A_first_attempt_that_arrives_after_the_second_does_not_run(string node)
    {
        var first = Begin(node);
        Resume("n3", "0 1", ":0").Resp("INCR n").ShouldBe(":1");

        first.Resp("INCR n").ShouldStartWith("-RENEW ");

        _nodes.Connect("n1").Lines("GET n").ShouldBe("1");
    }

    [Fact]
    public void A_late_repeat_of_a_flush_leaves_the_indexes_that_were_created_since()
    {
        var leader = _nodes["n1"];
        Begin("n1").Resp("FLUSHALL");
        var late = Resume("n1", "0 1", ":1");
        Resume("n2", "0 1", ":1").Resp("FLUSHALL").ShouldBe("+OK");
        leader.Turn(() => leader.Replica.Definitions.PutIndexes(("later", "text")));

        late.Resp("FLUSHALL").ShouldBe("+OK");

        leader.Replica.Definitions.Current.HasIndexes.ShouldBeTrue();
    }

    [Fact]
    public void A_write_that_only_the_dead_leader_had_runs_on_the_next()
    {
        var first = Begin("n1");
        _nodes.Net.Loses = static (_, _, message) => message is Mutations;
        first.Begin("INCR n");
        _nodes.Net.Crash(_nodes["n1"].Replica);
        _nodes.Net.Loses = static (_, _, _) => false;

        Resume("n2", "0 1", ":0").Resp("INCR n").ShouldBe(":1");
    }

    [Fact]
    public void After_its_receipt_has_expired_a_write_has_an_unknown_outcome_and_does_not_run_again()
    {
        var first = Begin("n1");
        first.Resp("INCR n");
        first.Close();
        _nodes.Run(2 * KeptReplies.LifetimeMs);

        Resume("n2", "0 1", ":1").Resp("INCR n").ShouldBe(ReplyLost);

        _nodes.Connect("n1").Lines("GET n").ShouldBe("1");
    }

    [Fact]
    public void An_idle_session_outlives_the_time_of_a_receipt()
    {
        Begin("n1").Resp("INCR n");
        _nodes.Run(2 * KeptReplies.LifetimeMs);
        KillLeader();

        Resume("n2", "1 1", ":0").Resp("INCR n").ShouldBe(":2");
    }

    [Theory]
    [InlineData("n1", 2)]
    [InlineData("n2", 2)]
    [InlineData("n2", 0)]
    public void A_blocking_command_keeps_its_deadline_and_the_next_has_its_own(string node, int inDoubt)
    {
        if (inDoubt > 0)
            Begin("n3");
        var client = Resume(node, $"0 {inDoubt} 9000", ":0");
        var startedMs = _nodes.Net.NowMs;

        client.Resp("BLPOP q 10", "BLPOP q 2").ShouldBe("*-1 *-1");

        (_nodes.Net.NowMs - startedMs).ShouldBeInRange(3_000, 3_900);
    }

    [Theory]
    [InlineData("GET long", "$5000 ")]
    [InlineData("APPEND long x", "-TIMEOUT the long reply")]
    public void A_long_read_before_a_write_is_answered_again_only_if_its_reply_is_the_same(string other, string reply)
    {
        _nodes.Connect("n1").Resp("SETRANGE long 4999 x");
        Begin("n1").Resp("GET long", "INCR n");
        _nodes.Connect("n1").Resp(other);

        var replies = Resume("n2", "0 2", ":2").Resp("GET long", "INCR n");

        replies.ShouldStartWith(reply);
        replies.ShouldEndWith(" :1");
    }

    [Fact]
    public void An_acknowledged_command_cannot_be_resumed()
    {
        var first = Begin("n1");
        first.Resp("INCR n");
        first.Resp("KVACK 1", "INCR n").ShouldBe(":2");

        _nodes.Connect("n2").Resp("KVRESUME id 0 2").ShouldStartWith("-ERR the session has gone on");
        Resume("n2", "1 1", ":1").Resp("INCR n").ShouldBe(":2");
    }

    [Fact]
    public void Another_user_neither_reads_the_replies_of_a_session_nor_ends_it()
    {
        var first = Begin("n1");
        first.Resp("SET secret text", "GETDEL secret");
        var other = _nodes.Connect("n1");
        other.Resp("ACL SETUSER other on >password ~own:* +@all");
        other.Resp("AUTH other password").ShouldBe("+OK");

        other.Resp("KVRESUME id 1 1").ShouldBe(":1");
        other.Resp("GETDEL own:key").ShouldBe(ReplyLost);

        first.Resp("INCR n").ShouldBe(":1");
    }

    [Theory]
    [InlineData("n1")]
    [InlineData("n2")]
    public void A_transaction_with_a_secret_reply_leaves_it_out_of_the_receipts(string node)
    {
        var client = Begin(node);
        var sent = new List<byte>();
        _nodes.Net.Loses = (_, _, message) =>
        {
            sent.AddRange(message is Mutations ? PeerCodec.Encode(message) : []);
            return false;
        };

        var password = client.Resp("MULTI", "ACL GENPASS", "ACL USERS", "EXEC", "INCR n").Split(' ')[5];

        password.Length.ShouldBe(64);
        Encoding.Latin1.GetString([.. sent]).ShouldNotBeNullOrEmpty();
        Encoding.Latin1.GetString([.. sent]).ShouldNotContain(password);
    }

    [Fact]
    public void A_session_does_not_end_ahead_of_its_commands()
    {
        Begin("n1").Resp("INCR n", "KVACK -1").ShouldStartWith(":1 -ERR KVACK");

        Resume("n2", "0 2", ":1").Resp("INCR n").ShouldBe(":1");
    }

    [Fact]
    public void Commands_that_a_client_has_passed_over_cannot_be_resumed()
    {
        Begin("n1");
        Resume("n1", "1000000 1", ":0");

        _nodes.Connect("n1").Resp("KVRESUME id 0 1000001").ShouldStartWith("-ERR the session has gone on");
    }

    [Fact]
    public void A_connection_at_level_one_gets_no_session()
    {
        var client = _nodes.Connect("n2");
        client.Resp("CONSISTENCY one");

        client.Resp("KVRESUME id").ShouldStartWith("-ERR sessions cannot be resumed while");
    }

    // A node that becomes the leader during KVRESUME may ask for another with RENEW.
    private void KillLeader()
    {
        _nodes.Net.Crash(_nodes["n1"].Replica);
        _nodes.RunUntil(() => _nodes["n2"].Replica.Leadership.IsLeading);
    }

    private TestClient Begin(string node) => Resume(node, range: "", ":0");

    private TestClient Resume(string node, string range, string reply)
    {
        var client = _nodes.Connect(node);
        client.Resp($"KVRESUME id {range}".TrimEnd()).ShouldBe(reply);
        return client;
    }
}
