using KvStore.Commands.Tests.Routing;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Consensus;

/// <summary>Requests above level leader that are in flight when their leader fails or moves.</summary>
public sealed class FailoverTests : RoundSpec
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(TestSeed.Value, 10)];

    [Theory]
    [InlineData(nameof(LinkSegment))]
    [InlineData(nameof(Accept))]
    [InlineData(nameof(Accepted))]
    [InlineData(nameof(Mutations))]
    [InlineData("reply")]
    public void A_request_runs_once_and_gets_its_replies_whichever_message_dies_with_the_leader(string lost)
    {
        Client.Lines("RPUSH q a b");
        Nodes.Net.Loses = (_, _, message) => message.GetType().Name == lost
            || (lost != nameof(LinkSegment) && message is LinkSegment { Address.IsFromCaller: false });
        Client.Begin("INCR n", "LPOP q", "INCR n");
        Nodes.Run(100);
        Nodes.Net.Crash(Nodes["n1"].Replica);
        Heal();

        Client.AwaitLines().ShouldBe("1 a 2");
        Client.Lines("GET n", "LRANGE q 0 -1").ShouldBe("2 b");
    }

    [Fact]
    public void Level_leader_sees_an_acknowledged_write_that_the_next_leader_has_only_as_a_tail()
    {
        var weak = Connect("n2", "leader");
        Nodes.Net.Loses = static (_, _, message) => message is Mutations or Promise;
        Connect("n1").Lines("SET n 5").ShouldBe("OK");
        Nodes.Net.Crash(Nodes["n1"].Replica);
        Nodes.RunUntil(() => Nodes["n2"].Replica.Leadership.IsClaiming);
        weak.Begin("INCR n");
        Nodes.Run(100);
        Heal();

        weak.AwaitLines().ShouldBe("6");
    }

    [Fact]
    public void A_waiter_goes_on_waiting_at_the_next_leader()
    {
        Client.Begin("BLPOP q 0");
        Nodes.Run(100);
        Nodes.Net.Crash(Nodes["n1"].Replica);
        Nodes.Run(10_000);

        Connect("n2").Lines("RPUSH q a b");
        Client.AwaitLines().ShouldBe("q a");
    }

    [Fact]
    public void A_write_at_level_leader_that_has_waited_for_the_election_follows_the_last_commit()
    {
        var writer = Connect("n2", "leader");
        Nodes.Net.Loses = static (_, _, message) => message is Mutations;
        Connect("n1").Lines("INCR n").ShouldBe("1");
        Nodes.Net.Crash(Nodes["n1"].Replica);
        Heal();
        Nodes.RunUntil(() => Nodes["n2"].Replica.Leadership.Followed is null);

        writer.Lines("INCR n").ShouldBe("2");
    }

    [Fact]
    public void A_write_at_level_all_fails_without_a_voter_although_the_write_window_holds_it()
    {
        var (writer, log) = (Connect("n1", "all"), Nodes["n1"].Replica.Window.Log);
        Nodes.Net.Crash(Nodes["n2"].Replica);
        log.Report(long.MaxValue);
        writer.Begin($"SET page {new string('v', 10_000)}");

        for (var second = 0; second < 8; second++, Nodes.Run(1_000))
        {
            log.Report(0);
            log.Report(long.MaxValue);
        }

        writer.IsWaiting.ShouldBeFalse();
        writer.AwaitLines().ShouldContain("NOQUORUM");
    }

    [Fact]
    public void A_waiter_that_was_served_unseen_gets_that_element_from_the_next_leader()
    {
        var pusher = Connect("n2");
        pusher.Lines("DEL q");
        Client.Begin("BLPOP q 0");
        Nodes.Run(100);
        Nodes.Net.Loses = static (_, _, message) => message is LinkSegment { Address.IsFromCaller: false };
        pusher.Begin("RPUSH q a b");
        Nodes.Run(100);
        Nodes.Net.Crash(Nodes["n1"].Replica);
        Heal();

        (Client.AwaitLines(), pusher.AwaitLines()).ShouldBe(("q a", "2"));
        Client.Lines("LRANGE q 0 -1").ShouldBe("b");
    }

    [Fact]
    public void A_waiter_whose_time_ends_during_a_failover_gets_nil_from_the_next_leader()
    {
        Client.Begin("BLPOP q 0.5");
        Nodes.Run(100);
        Nodes.Net.Crash(Nodes["n1"].Replica);

        Client.AwaitLines().ShouldBe("(nil)");
        Client.Lines("RPUSH q a", "LLEN q").ShouldBe("1 1");
    }

    [Fact]
    public void A_client_of_a_deposed_leader_gets_its_reply_from_the_next()
    {
        var own = Connect("n1");
        ProposeOnly(own, "INCR n");
        Nodes.Run(100);
        Nodes["n1"].Turn(() => Nodes["n1"].Replica.Leadership.MoveTo("n2"));
        Heal();

        own.AwaitLines().ShouldBe("1");
        Client.Lines("GET n").ShouldBe("1");
    }

    [Fact]
    public void A_leader_whose_round_was_overtaken_does_not_send_its_replies()
    {
        var own = Connect("n1");
        Isolate("n1");
        own.Begin("INCR n");
        Connect("n2").Lines("INCR n").ShouldBe("1");
        Heal();

        // A receipt would name its former incarnation, so it cannot ask the next leader.
        own.AwaitLines().ShouldStartWith("ERR TIMEOUT");
        own.Lines("GET n").ShouldBe("1");
    }

    [Fact]
    public void A_first_attempt_that_arrives_after_its_repeat_writes_nothing()
    {
        Client.Lines("SET k old");
        var (first, caller) = (Nodes["n1"].Replica, Nodes["n3"].Replica.Incarnation);
        Nodes.Delays = (to, message) => IsFromCaller(to, message);
        Client.Begin("SETNX k late");
        Nodes["n1"].Turn(() => first.Leadership.MoveTo("n2"));
        Client.AwaitLines().ShouldBe("0");
        var other = Connect("n2");
        other.Lines("DEL k");
        Nodes["n2"].Turn(() => Nodes["n2"].Replica.Leadership.MoveTo("n1"));
        other.Lines("GET k").ShouldBe("(nil)");

        // The request and the end of its session would otherwise arrive together.
        Nodes.Delays = (to, message) =>
            IsFromCaller(to, message) && ((LinkSegment)message).Bytes.Span.IndexOf("late"u8) < 0;
        Nodes.Run(100);

        other.Lines("GET k").ShouldBe("(nil)");

        bool IsFromCaller(Replica to, PeerMessage message) =>
            to == first && message is LinkSegment { Address.IsFromCaller: true } sent && sent.Address.From == caller;
    }

    [Fact]
    public void A_reply_that_was_delivered_at_a_change_of_leader_does_not_end_the_next_request()
    {
        var (first, second, caller) = (Nodes["n1"], Nodes["n2"], Nodes["n3"].Replica);
        // The reply stays queued for as long as the caller lacks this write.
        Nodes.Delays = (to, message) => to == caller && message is not (ReplicaStatus or ReachReport or LinkSegment);
        Connect("n1", "one").Lines("SET k v");
        Client.Begin("INCR n");
        Nodes.Run(100);
        Client.IsWaiting.ShouldBeTrue();
        first.Turn(() => first.Replica.Leadership.MoveTo("n2"));
        Client.AwaitLines().ShouldBe("1");
        second.Turn(() => second.Replica.Leadership.MoveTo("n1"));
        Nodes.RunUntil(() => caller.Leadership.Followed == first.Replica.Incarnation);

        Nodes.Delays = (to, message) => to == caller && message is not (ReplicaStatus or ReachReport);
        Client.Begin("INCR n");
        Nodes.Run(100);
        OnEachNode("GET k").ShouldBe(["v", "v", "(nil)"]);
        Connect("n1").Lines("GET n").ShouldBe("2");
        Nodes.Delays = static (_, _) => false;
        Nodes.Run(100);

        (Client.AwaitLines(), Connect("n1").Lines("GET n")).ShouldBe(("2", "2"));
    }

    [Fact]
    public void A_leader_does_not_run_a_forgotten_nodes_request_without_its_earlier_writes()
    {
        var (leader, caller, client) = (Nodes["n1"], Nodes["n3"].Replica.Incarnation, Connect("n3", "one"));
        client.Lines("SET earlier v");
        Nodes.Run(100);
        Nodes.Net.Loses = (_, to, message) => to == caller && message is RegistryUpdate;
        leader.Turn(() =>
        {
            leader.Replica.MemberUnreachable(Nodes["n3"].Replica.Member);
            leader.Replica.Administration.Forget("n3").ShouldBeNull();
            leader.Replica.MemberUp(Nodes["n3"].Replica.Member);
        });
        Nodes.Run(10_000);
        leader.Replica.Status.Vector()[caller].IsClosed.ShouldBeTrue();

        client.Lines("SET k v").ShouldBe("OK");
        OnEachNode("GET k").ShouldBe(["(nil)", "(nil)", "v"]);
        Nodes.Hosts.Select(static host => host.Replica.Leadership.LeaderName).ShouldBe(["n1", "n1", "n1"]);
        var deleter = Connect("n3", "leader");
        deleter.Begin("DEL k");

        deleter.AwaitLines().ShouldContain("not applied");
    }

    [Fact]
    public void A_reply_too_large_for_a_receipt_becomes_an_unknown_outcome_and_is_not_run_again()
    {
        Client.Lines("SETRANGE k 2000000 x");
        Nodes.Net.Loses = static (_, _, message) => message is LinkSegment { Address.IsFromCaller: false };
        Client.Begin("GETSET k small");
        Nodes.Run(100);
        Nodes.Net.Crash(Nodes["n1"].Replica);
        Heal();

        Client.AwaitLines().ShouldStartWith("ERR TIMEOUT the leader failed");
        Client.Lines("GET k").ShouldBe("small");
    }

    [Fact]
    public void A_request_in_doubt_is_never_reported_as_not_applied()
    {
        ProposeOnly(Client, "INCR n");
        Nodes.Run(100);
        Isolate("n3");

        Client.AwaitLines().ShouldStartWith("ERR TIMEOUT");
    }

    [Fact]
    public void A_request_whose_group_has_no_further_leader_ends_in_doubt()
    {
        using var groups = new TestGroups(replicas: 1);
        var (client, key) = (groups.Connect("g1-1"), groups.KeyOf("g2"));
        client.Lines("CONSISTENCY linearizable", $"INCR {key}").ShouldBe("OK 1");
        groups.Net.Crash(groups["g2-1"].Replica);

        client.Lines($"INCR {key}").ShouldStartWith("ERR TIMEOUT");
    }

    [Fact]
    public void A_request_to_another_group_is_resolved_by_its_next_leader()
    {
        using var groups = new TestGroups(replicas: 3);
        var (client, key) = (groups.Connect("g1-2"), groups.KeyOf("g2"));
        client.Lines("CONSISTENCY linearizable", $"INCR {key}").ShouldBe("OK 1");
        groups.Net.Loses = static (_, _, message) => message is LinkSegment { Address.IsFromCaller: false };
        client.Begin($"INCR {key}");
        groups.Run(100);
        groups.Net.Crash(groups["g2-1"].Replica);
        groups.Net.Loses = static (_, _, _) => false;

        client.AwaitLines().ShouldBe("2");
        client.Lines($"GET {key}").ShouldBe("2");
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Under_loss_duplication_and_moves_each_acknowledged_increment_counts_once(int seed)
    {
        var (random, net) = (new Random(seed), Nodes.Net);
        TestClient[] clients = [Connect("n1"), Connect("n2"), Client];
        net.Loses = (from, to, message) =>
        {
            if (message is LinkMessage or QuorumMessage && random.Next(4) == 0)
                net.UnderWay.Add((from, to, message));
            return message is LinkMessage or QuorumMessage or Mutations && random.Next(20) == 0;
        };
        List<string> replies = [];
        for (var step = 0; step < 30; step++)
        {
            Array.ForEach(clients, static client => client.Begin("INCR n"));
            var steps = random.Next(12);
            Nodes.RunUntil(() => steps-- == 0);
            var (mover, successor) = (Nodes[$"n{random.Next(1, 4)}"], $"n{random.Next(1, 4)}");
            mover.Turn(() => mover.Replica.Leadership.MoveTo(successor));
            replies.AddRange(clients.Select(static client => client.AwaitLines()));
        }

        Heal();
        var counted = replies.FindAll(static reply => !reply.StartsWith("ERR", StringComparison.Ordinal));
        var unknown = replies.Count(static reply => reply.StartsWith("ERR TIMEOUT", StringComparison.Ordinal));
        counted.ShouldBeUnique();
        counted.Count.ShouldBeGreaterThan(80);
        int.Parse(Client.Lines("GET n"), provider: null).ShouldBeInRange(counted.Count, counted.Count + unknown);
    }
}
