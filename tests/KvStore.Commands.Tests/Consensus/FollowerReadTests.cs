using KvStore.Commands.Tests.Routing;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Consensus;

/// <summary>When n3 answers a linearizable read itself, and when it leaves that to a round of n1.</summary>
public sealed class FollowerReadTests : RoundSpec
{
    private readonly TestClient _writer;

    public FollowerReadTests()
    {
        _writer = Connect("n1");
        Client.Lines("SET k 1", "HSET h a 1", "RPUSH l a").ShouldBe("OK 1 1");
        Client.Lines("GET k").ShouldBe("1");
    }

    private Replica Follower => Nodes["n3"].Replica;

    [Fact]
    public void Reads_that_arrive_during_a_question_share_the_next_and_no_value_crosses_a_link()
    {
        var clients = Enumerable.Range(0, 5).Select(_ => Connect("n3")).ToList();
        var sent = Record();

        clients.ForEach(static client => client.Begin("GET k", "HGET h a", "EXISTS nothing"));

        clients.Select(static client => client.AwaitLines()).ToList().ShouldAllBe(static lines => lines == "1 1 0");
        sent.Select(static message => message.GetType().Name)
            .ShouldBe(["ReadQuestion", "ReadAnswer", "ReadQuestion", "ReadAnswer"]);
        Client.Lines("INFO replication").ShouldContain("follower_reads:16 ");
    }

    [Fact]
    public void A_read_waits_for_a_commit_that_its_node_has_missed()
    {
        CommitUnseen("SET k 2");

        Read("GET k").ShouldBe(("2", Where.Follower));
    }

    [Fact]
    public void A_read_does_not_use_a_question_that_was_sent_before_it()
    {
        var earlier = Connect("n3");
        HoldAnswerTo(earlier, "GET k");
        CommitUnseen("SET k 2");
        Client.Begin("GET k");

        Nodes.Delays = static (_, _) => false;

        (earlier.AwaitLines(), Client.AwaitLines()).ShouldBe(("1", "2"));
    }

    [Fact]
    public void An_answer_to_an_earlier_process_is_ignored()
    {
        var old = HoldAnswerTo(Client, "GET k") with { Asker = new(7) };

        Nodes["n3"].Turn(() => Nodes["n3"].Receive(old));

        Client.IsWaiting.ShouldBeTrue();
    }

    [Fact]
    public void A_follower_does_not_confirm_a_term_below_its_promise()
    {
        Rewrite("GET k", static answer => answer with { Term = answer.Term with { Clock = answer.Term.Clock - 1 } })
            .ShouldBe(("1", Where.Leader));
    }

    [Fact]
    public void A_leader_that_cannot_vote_or_knows_other_voters_confirms_nothing()
    {
        Rewrite("GET k", static answer => answer with { Votes = false }).ShouldBe(("1", Where.Leader));
        Rewrite("GET k", static answer => answer with { Registry = 7 }).ShouldBe(("1", Where.Leader));
    }

    [Fact]
    public void A_follower_with_another_slot_map_forwards()
    {
        Rewrite("GET k", static answer => answer with { Position = answer.Position! with { MapEpoch = 7 } })
            .ShouldBe(("1", Where.Leader));
    }

    [Fact]
    public void A_follower_with_an_abandoned_history_forwards()
    {
        var other = new OriginMark(Follower.Quorum.Sequencer.Committed, Clock: 1UL << 62);

        Rewrite("GET k", answer => answer with { Position = answer.Position! with { Committed = other } })
            .ShouldBe(("1", Where.Leader));
    }

    [Fact]
    public void A_flush_that_a_sync_session_brings_early_is_not_shown_without_the_rest_of_its_transaction()
    {
        var answer = HoldAnswerTo(Client, "GET k");
        Nodes.Net.Loses = (_, to, message) => to == Follower.Incarnation && message is Mutations or TransferChunk;
        _writer.Lines("MULTI", "FLUSHALL", "SET k 2", "EXEC");
        Nodes.Net.Turn(Follower, static replica => replica.Administration.Repair());
        Nodes.RunUntil(() => Follower.Data.KeyCount == 0);
        Follower.Quorum.Reads.IsAvailable.ShouldBeTrue();

        Nodes["n3"].Turn(() => Nodes["n3"].Receive(answer));
        Heal();

        Client.AwaitLines().ShouldBe("2");
    }

    [Fact]
    public void Two_voters_of_five_answer_no_read()
    {
        using var nodes = TestGroups.OfDefaultGroup("n1", "n2", "n3", "n4", "n5");
        nodes.Run(2_000);
        var client = nodes.Connect("n2");
        client.Lines("CONSISTENCY linearizable", "SET k 1").ShouldBe("OK OK");
        client.Lines("GET k").ShouldBe("1");
        client.Lines("INFO replication").ShouldContain("follower_reads:1 ");
        var side = new[] { nodes["n1"].Replica.Incarnation, nodes["n2"].Replica.Incarnation };

        nodes.Net.Loses = (from, to, _) => side.Contains(from) != side.Contains(to);

        client.Lines("GET k").ShouldContain("NOQUORUM");
    }

    [Theory]
    [InlineData("n3", "SET k 2", "GET k", "2")]
    [InlineData("n1", "DEL k", "EXISTS k", "0")]
    [InlineData("n2", "HSET h b 2", "HLEN h", "2")]
    [InlineData("n1", "EXPIREAT h 99999999999", "EXPIRETIME h", "99999999999")]
    [InlineData("n1", "FLUSHALL", "EXISTS k", "0")]
    public void A_weaker_write_is_read_in_a_round_until_it_is_durable(
        string node, string write, string read, string reply)
    {
        Connect(node, "one").Lines(write);

        Read(read).ShouldBe((reply, Where.Leader));
        Read(read).ShouldBe((reply, Where.Follower));
    }

    [Fact]
    public void Weaker_writes_to_other_keys_forward_nothing()
    {
        var cache = Connect("n1", "one");
        cache.Lines("SET page 1");
        Read("GET page").ShouldBe(("1", Where.Leader));

        cache.Lines("SET page 2");

        Read("GET k").ShouldBe(("1", Where.Follower));
    }

    [Fact]
    public void A_commit_that_has_overtaken_an_earlier_one_is_not_shown_without_it()
    {
        HoldAnswerTo(Client, "MGET k later");
        CommitUnseen("SET k 2");
        Nodes.Delays = static (_, message) => message is ReadAnswer or BackfillRequest;
        _writer.Lines("SET later 3");
        Nodes.RunUntil(() => Follower.Data.KeyCount == 4);

        Nodes.Delays = static (_, _) => false;

        Client.AwaitLines().ShouldBe(_writer.Lines("MGET k later"));
    }

    [Theory]
    [InlineData("PEXPIRE k 300", "EXISTS k")]
    [InlineData("PEXPIRE h 300", "HLEN h")]
    [InlineData("SET k 1 PX 300", "EXISTS k")]
    public void Only_a_round_reports_an_expiry(string write, string read)
    {
        Client.Lines(write);
        Read(read).ShouldBe(("1", Where.Follower));
        Rewrite(read, static a => a with { Position = a.Position! with { NowMs = a.Position.NowMs + 300 } })
            .ShouldBe(("1", Where.Leader));

        Nodes.Run(400);

        Read(read).ShouldBe(("0", Where.Leader));
        Read(read).ShouldBe(("0", Where.Follower));
    }

    [Fact]
    public void A_read_does_not_count_an_element_that_a_blocked_client_is_owed()
    {
        var worker = Connect("n2").Begin("BLPOP jobs 0");
        Nodes.Run(300);
        Nodes.Delays = (to, message) => to == Nodes["n2"].Replica && message is LinkSegment;
        _writer.Lines("RPUSH jobs a").ShouldBe("1");

        Client.Begin("LLEN jobs");
        Nodes.Run(100);
        Nodes.Delays = static (_, _) => false;

        Client.AwaitLines().ShouldBe("0");
        worker.AwaitLines().ShouldEndWith("a");
    }

    [Fact]
    public void Reads_go_to_the_leader_while_its_answers_are_lost_and_then_return()
    {
        Nodes.Net.Loses = static (_, _, message) => message is ReadAnswer;
        Read("GET k").ShouldBe(("1", Where.Leader));
        var sinceMs = Nodes.Net.NowMs;
        Read("GET k").ShouldBe(("1", Where.Leader));
        Nodes.Net.NowMs.ShouldBe(sinceMs);

        Heal();
        Nodes.Run(200);

        Read("GET k").ShouldBe(("1", Where.Follower));
    }

    [Fact]
    public void A_read_after_a_forwarded_command_asks_again()
    {
        var sent = Record();

        Client.Lines("GET k", "DBSIZE", "GET k").ShouldBe("1 3 1");

        sent.OfType<ReadQuestion>().Count().ShouldBe(2);
    }

    private List<PeerMessage> Record()
    {
        var sent = new List<PeerMessage>();
        Nodes.Net.Loses = (_, _, message) =>
        {
            sent.Add(message);
            return false;
        };
        return sent;
    }

    private (string Reply, Where RanOn) Read(string command) => Finish(Client.Begin(command));

    private (string Reply, Where RanOn) Finish(TestClient client)
    {
        var counters = Nodes["n1"].Store.Parts.Statistics.Counters;
        var before = counters.Linearizable;
        var reply = client.AwaitLines();
        return (reply, counters.Linearizable > before ? Where.Leader : Where.Follower);
    }

    private (string Reply, Where RanOn) Rewrite(string command, Func<ReadAnswer, ReadAnswer> change)
    {
        var answer = change(HoldAnswerTo(Client, command));
        Nodes.Net.UnderWay.RemoveAll(static sent => sent.Message is ReadAnswer);
        Nodes.Delays = static (_, _) => false;
        Nodes["n3"].Turn(() => Nodes["n3"].Receive(answer));
        return Finish(Client);
    }

    private ReadAnswer HoldAnswerTo(TestClient client, string command)
    {
        Nodes.Delays = static (_, message) => message is ReadAnswer;
        client.Begin(command);
        Nodes.RunUntil(() => Nodes.Net.UnderWay.Exists(static sent => sent.Message is ReadAnswer));
        return Nodes.Net.UnderWay.Select(static sent => sent.Message).OfType<ReadAnswer>().Single();
    }

    private void CommitUnseen(string command)
    {
        var earlier = Nodes.Net.Loses;
        Nodes.Net.Loses = (_, to, _) => to == Follower.Incarnation;
        _writer.Lines(command).ShouldBe("OK");
        Nodes.Net.Loses = earlier;
    }

    private enum Where
    {
        Follower,
        Leader,
    }
}
