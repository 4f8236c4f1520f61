using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Leading;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Leading;

/// <summary>Each payload is a number. Running it counts the run, writes a key and echoes the payload.</summary>
public sealed class ForwardingTests : IDisposable
{
    private const int MessageBytes = 1024;

    private readonly ReplicaCluster _cluster = new(0, new ReplicaSettings { MessageBytes = MessageBytes });
    private readonly Dictionary<string, int> _runs = [];
    private readonly Replica _leader;
    private readonly Replica _next;
    private readonly Replica _gateway;

    public ForwardingTests() => (_leader, _next, _gateway) = (Start(), Start(), Start());

    public static TheoryData<int> Seeds => [.. Enumerable.Range(TestSeed.Value, 40)];

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void All_calls_of_a_round_share_one_message_in_each_direction()
    {
        var calls = new List<ForwardedCall>();
        _cluster.Turn(_gateway, r => calls.AddRange("abc".Select(c => r.Leadership.Forward(new[] { (byte)c }))));
        _cluster.UnderWay.ShouldHaveSingleItem();
        _cluster.DeliverAll();
        Serve();
        _cluster.UnderWay.Count(static m => m.Message is ForwardReplies).ShouldBe(1);

        _cluster.DeliverAll();
        calls.Select(static c => (char)c.Reply.Span[0]).ShouldBe("abc");
    }

    [Fact]
    public void A_write_breaks_a_watch_even_if_every_replica_has_it_before_the_transaction_runs()
    {
        var seen = _gateway.Status.Vector();
        // The watermark moves only when there is something to collect.
        _cluster.Turn(_leader, r => ReplicaCluster.Set(r, "watched", "changed", expiresAtMs: _cluster.NowMs + 1));
        Run(5_000);
        _leader.Status.Collected[_leader.Incarnation].Number.ShouldBe(_leader.Status.LastNumber);

        _leader.Leadership.HasWrittenSince(seen, static key => key.SequenceEqual("watched"u8)).ShouldBeTrue();
        _leader.Leadership.HasWrittenSince(seen, static key => key.SequenceEqual("other"u8)).ShouldBeFalse();
    }

    [Fact]
    public void A_reply_longer_than_a_message_comes_in_pieces()
    {
        var payload = string.Concat(Enumerable.Range(0, MessageBytes));
        var call = Forward(_gateway, payload);
        Run(100);

        call.Outcome.ShouldBe(ForwardOutcome.Answered);
        Encoding.UTF8.GetString(call.Reply.Span).ShouldBe(payload);
    }

    [Fact]
    public void A_request_that_a_dead_leader_may_have_run_is_not_sent_to_the_next()
    {
        var sent = Forward(_gateway, "1");
        _cluster.Crash(_leader);
        Run(2_200);

        sent.Outcome.ShouldBe(ForwardOutcome.Unknown);
        _runs.ShouldBeEmpty();
    }

    [Fact]
    public void A_barrier_survives_the_leader()
    {
        var barrier = Forward(_gateway, "");
        _cluster.Crash(_leader);
        Run(2_400);

        (barrier.Outcome, barrier.Leader).ShouldBe((ForwardOutcome.Answered, _next.Incarnation));
    }

    [Fact]
    public void A_request_that_crosses_a_handover_runs_once_on_the_new_leader()
    {
        var call = Forward(_gateway, "1");
        var request = _cluster.UnderWay.Single();
        _cluster.Turn(_leader, static r => r.Leadership.MoveTo("n2"));
        Run(200);
        (call.Outcome, call.Leader).ShouldBe((ForwardOutcome.Answered, _next.Incarnation));

        _cluster.Turn(_leader, static r => r.Leadership.MoveTo("n1"));
        Run(200);
        _cluster.UnderWay.Add(request);
        Run(200);
        _runs["1"].ShouldBe(1);
    }

    [Theory]
    [InlineData(10, ForwardOutcome.Answered)]
    [InlineData(40, ForwardOutcome.NotApplied)]
    public void A_request_follows_a_moving_leader_until_the_timeout(int moves, ForwardOutcome outcome)
    {
        var call = Forward(_gateway, "1");
        for (var move = 0; move < moves; move++)
        {
            var late = _cluster.UnderWay.FindAll(static m => m.Message is ForwardRequests);
            _cluster.UnderWay.RemoveAll(late.Contains);
            var (from, to) = move % 2 == 0 ? (_leader, "n2") : (_next, "n1");
            _cluster.Turn(from, r => r.Leadership.MoveTo(to));
            Run(200);
            _cluster.UnderWay.AddRange(late);
            for (var i = 0; i < late.Count; i++)
                _cluster.Deliver(0);
            while (_cluster.UnderWay.FindIndex(static m => m.Message is ForwardReplies) is >= 0 and var refusal)
                _cluster.Deliver(refusal);
        }
        Run(200);

        call.Outcome.ShouldBe(outcome);
        _runs.GetValueOrDefault("1").ShouldBe(outcome == ForwardOutcome.Answered ? 1 : 0);
    }

    [Fact]
    public void A_leader_that_never_gets_the_gateways_writes_says_that_nothing_was_applied()
    {
        _cluster.Loses = (_, to, message) => message is Mutations or TransferChunk && to == _leader.Incarnation;
        _cluster.Turn(_gateway, static r => ReplicaCluster.Set(r, "k", "v"));
        var call = Forward(_gateway, "1");
        Run(5_500);
        call.Outcome.ShouldBe(ForwardOutcome.NotApplied);

        _cluster.Loses = static (_, _, _) => false;
        Run(5_000);
        _runs.ShouldBeEmpty();
    }

    [Fact]
    public void Replies_that_are_not_fetched_stop_a_gateways_requests_except_its_oldest()
    {
        Forward(_gateway, "oldest");
        var delayed = _cluster.UnderWay.Single();
        _cluster.UnderWay.Clear();
        Forward(_gateway, "large");
        Forward(_gateway, "later");
        _cluster.DeliverAll();
        _leader.Leadership.TryTake(out var large).ShouldBeTrue();
        _leader.Leadership.Reserve(large, replyBytes: 64 * 1024 * 1024);
        _leader.Leadership.TryTake(out _).ShouldBeFalse();

        _cluster.UnderWay.Add(delayed);
        _cluster.DeliverAll();
        Serve();
        _runs.Keys.ShouldBe(["oldest"]);
    }

    [Fact]
    public void A_leader_that_stops_stays_until_a_request_that_is_still_in_flight_is_settled()
    {
        var call = Forward(_gateway, "1");
        _cluster.UnderWay.Clear();
        _leader.Leadership.Declines = true;
        Run(200);
        _gateway.Leadership.LeaderName.ShouldBe("n2");
        _leader.Leadership.HasHandedOver.ShouldBeFalse();

        Run(600);
        call.Outcome.ShouldBe(ForwardOutcome.Answered);
        _leader.Leadership.HasHandedOver.ShouldBeTrue();
    }

    [Fact]
    public void A_call_that_is_cancelled_before_it_is_sent_never_runs()
    {
        _cluster.Turn(_gateway, static r => r.Leadership.Forward("1"u8.ToArray()).IsCancelled = true);
        Run(1_000);

        _runs.ShouldBeEmpty();
    }

    [Fact]
    public void A_peer_that_is_asked_before_it_has_a_forwarded_write_acknowledges_when_it_arrives()
    {
        var writes = new ForwardedWrites();
        _cluster.Turn(_leader, static r => ReplicaCluster.Set(r, "k", "v"));
        writes.Note(_leader.Incarnation, 1);
        _cluster.DeliverFirst<Mutations>(_gateway);
        _cluster.Turn(_gateway, r => r.Quorum.AskAcknowledgements(writes));
        _cluster.DeliverFirst<AcknowledgeRequest>(_next);
        _cluster.DeliverFirst<Acknowledge>(_gateway);
        _gateway.Quorum.CountHolding(0, writes).ShouldBe(1);

        _cluster.DeliverAll();
        _gateway.Quorum.CountHolding(0, writes).ShouldBe(2);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Under_loss_duplication_reordering_and_moves_calls_run_at_most_once_and_outcomes_are_true(int seed)
    {
        var random = new Random(seed);
        var calls = new List<(Replica Gateway, string Payload, ForwardedCall Call)>();
        var seen = new HashSet<ForwardedCall>();
        for (var step = 0; step < 1_500; step++)
        {
            var replica = _cluster.Replicas[random.Next(3)];
            var draw = random.Next(100);
            if (draw < 5)
                calls.Add((replica, $"{step}", Forward(replica, $"{step}")));
            else if (draw < 10)
                _cluster.Tick();
            else if (draw < 11)
                _cluster.Turn(replica, r => r.Leadership.MoveTo($"n{random.Next(1, 4)}"));
            else
                DeliverOrLose(random);
            Serve();
            foreach (var (gateway, payload, call) in calls)
            {
                if (call.Outcome == ForwardOutcome.Answered && seen.Add(call))
                    ReplicaCluster.Get(gateway, $"ran:{payload}").ShouldNotBeNull("a client reads its own write");
            }
        }
        Run(30_000);

        seen.ShouldNotBeEmpty();
        _cluster.Replicas.Count(static r => r.Leadership.IsLeading).ShouldBe(1);
        foreach (var (_, payload, call) in calls)
        {
            call.Outcome.ShouldNotBe(ForwardOutcome.Pending);
            var (least, most) = call.Outcome switch
            {
                ForwardOutcome.Answered => (1, 1),
                ForwardOutcome.Unknown => (0, 1),
                _ => (0, 0),
            };
            _runs.GetValueOrDefault(payload).ShouldBeInRange(least, most, $"{payload} ended as {call.Outcome}");
        }
    }

    private void DeliverOrLose(Random random)
    {
        if (_cluster.UnderWay.Count == 0)
            return;
        var index = random.Next(_cluster.UnderWay.Count);
        if (random.Next(6) == 0)
            _cluster.UnderWay.RemoveAt(index);
        else
            _cluster.Deliver(index, keep: random.Next(4) == 0);
    }

    private Replica Start()
    {
        var replica = _cluster.Start();
        _cluster.Run(2_000);
        return replica;
    }

    private ForwardedCall Forward(Replica gateway, string payload)
    {
        ForwardedCall? call = null;
        _cluster.Turn(gateway, r => call = r.Leadership.Forward(Encoding.UTF8.GetBytes(payload)));
        return call!;
    }

    private void Serve()
    {
        foreach (var replica in _cluster.Replicas)
        {
            _cluster.Turn(replica, r =>
            {
                while (r.Leadership.TryTake(out var request))
                {
                    var payload = Encoding.UTF8.GetString(request.Payload.Span);
                    _runs[payload] = _runs.GetValueOrDefault(payload) + 1;
                    ReplicaCluster.Set(r, $"ran:{payload}", "");
                    r.Leadership.Answer(request, request.Payload);
                }
            });
        }
    }

    private void Run(long ms)
    {
        for (var end = _cluster.NowMs + ms; _cluster.NowMs < end;)
        {
            _cluster.Tick();
            do
            {
                _cluster.DeliverAll();
                Serve();
            }
            while (_cluster.UnderWay.Count > 0);
        }
    }
}
