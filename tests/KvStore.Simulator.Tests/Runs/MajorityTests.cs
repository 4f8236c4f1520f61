using static KvStore.Simulator.Tests.Runs.FaultyDiskStage;
using static KvStore.Simulator.Tests.Runs.MajorityStage;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>Only a majority acknowledges, whatever the network does.</summary>
public sealed class MajorityTests
{
    [Fact]
    public void A_follower_that_is_cut_off_changes_nothing_that_the_majority_stores()
    {
        using var stage = new MajorityStage();
        var (nodes, follower) = (stage.Nodes, stage.Followers[0]);
        nodes.Ask(stage.Leader, "SET orders 1000");
        var term = ReplicaOf(stage.Leader).Status.Term;

        stage.CutOff(follower);
        nodes.Ask(stage.Leader, "INCRBY orders 300").ShouldBe("1300");
        nodes.Run(seconds: 4);
        foreach (var command in (string[])["INCR orders", "SET orders 1", "GET orders"])
            nodes.Ask(follower, command).ShouldStartWith(Refused + "this node reaches 1 of 3 voters, and needs 2");
        stage.Heal();

        stage.AllShouldAnswer("GET orders", "1300");
        ReplicaOf(stage.Leader).Status.Term.ShouldBe(term);
    }

    [Fact]
    public void A_leader_that_is_cut_off_acknowledges_nothing_and_drops_what_it_ran()
    {
        using var stage = new MajorityStage();
        var nodes = stage.Nodes;

        stage.CutOff(stage.Leader);
        nodes.Ask(stage.Leader, "MSET n 100 only 1").ShouldStartWith("TIMEOUT");
        nodes.Ask(stage.Followers[0], "INCR n").ShouldBe("1");
        nodes.Ask(stage.Leader, "GET warm").ShouldStartWith(Refused);
        stage.Heal();

        stage.AllShouldAnswer("MGET n only", "[1, (nil)]");
    }

    [Fact]
    public void A_leader_that_has_given_up_its_term_is_still_only_one_copy()
    {
        using var stage = new MajorityStage();

        stage.CutOff(stage.Leader);
        var replies = stage.Nodes.Send(stage.Leader, "INCR n");
        stage.Nodes.Run(seconds: 0.1);
        // It then cannot register its next incarnation, which would replace the leader's.
        stage.Leader.Disk!.Stall(TimeSpan.FromSeconds(3));
        stage.Nodes.Run(seconds: 6);

        replies.Single().ShouldStartWith("TIMEOUT");
    }

    [Fact]
    public void A_leader_that_resumes_after_a_long_pause_has_its_writes_wait_until_it_is_registered_again()
    {
        using var stage = new MajorityStage();
        var (nodes, first) = (stage.Nodes, ReplicaOf(stage.Leader).Incarnation);

        stage.Leader.Process!.Lifetime.PausedUntil = nodes.Now + TimeSpan.FromSeconds(4);
        nodes.Ask(stage.Followers[0], "INCR n").ShouldBe("1");
        stage.Leader.Disk!.Stall(TimeSpan.FromSeconds(3.5));
        nodes.RunUntil(() => ReplicaOf(stage.Leader).Incarnation != first);
        nodes.Run(seconds: 0.15);

        nodes.Ask(stage.Leader, "INCR n").ShouldBe("2");
    }

    [Fact]
    public void Followers_that_are_both_in_a_sync_session_wait_for_their_leader_and_keep_the_database()
    {
        using var stage = new MajorityStage(backlogBytes: 1 << 16);
        var (nodes, generation) = (stage.Nodes, ReplicaOf(stage.Leader).Status.Registry.Generation);
        nodes.Ask(stage.Leader, "SET kept 1");
        stage.CutOff(stage.Leader);
        var value = new string('x', 9_000);
        nodes.Send(stage.Leader, [.. Enumerable.Range(0, 300).Select(i => $"SET k{i} {value}")]);
        nodes.Run(seconds: 0.1);
        stage.Cluster.Network.MendAll();
        var before = ReplicaOf(stage.Followers[0]).Data.EntryCount;
        nodes.RunUntil(() => stage.Followers.All(machine => ReplicaOf(machine).Data.EntryCount > before));

        stage.CutOff(stage.Leader);
        nodes.Run(seconds: 5);
        nodes.Ask(stage.Followers[0], "INCR n").ShouldContain($"wait for {stage.Leader.Name}");
        stage.Heal();

        stage.AllShouldAnswer("GET kept", "1");
        stage.Cluster.Running.ShouldAllBe(machine => ReplicaOf(machine).Status.Registry.Generation == generation);
    }

    [Fact]
    public void A_leader_that_hears_no_majority_stops_answering_reads()
    {
        using var stage = new MajorityStage();

        stage.CutOff(stage.Leader);
        stage.Nodes.Ask(stage.Followers[0], "SET warm new").ShouldBe("OK");
        stage.Nodes.Run(seconds: 0.5);

        stage.Nodes.Ask(stage.Leader, "GET warm").ShouldStartWith(Refused);
    }

    [Fact]
    public void Two_nodes_of_five_acknowledge_nothing_at_the_leader_or_at_its_follower()
    {
        using var stage = new MajorityStage(nodes: 5);
        var (nodes, partner) = (stage.Nodes, stage.Followers[0]);

        stage.CutOff(stage.Leader, partner);
        List<string>[] replies = [nodes.Send(stage.Leader, "INCRBY n 100"), nodes.Send(partner, "INCRBY n 100")];
        nodes.Run(seconds: 0.1);
        var read = nodes.Send(partner, "GET n");
        nodes.Ask(stage.Followers[1], "INCR n").ShouldBe("1");
        stage.Heal();

        replies.Append(read).ShouldAllBe(reply => reply.Single().StartsWith("TIMEOUT", StringComparison.Ordinal));
        stage.AllShouldAnswer("GET n", "1");
    }

    [Fact]
    public void Five_nodes_lose_two_leaders_without_an_error()
    {
        using var stage = new MajorityStage(nodes: 5);
        var (nodes, count) = (stage.Nodes, 0);

        for (var loss = 0; loss < 2; loss++)
        {
            var (leader, followers) = (nodes.Leader, nodes.Followers);
            foreach (var follower in followers)
                nodes.Ask(follower, "INCR n").ShouldBe($"{++count}");
            // The leader runs these, and nobody hears of it.
            foreach (var follower in followers)
                stage.Cluster.Network.Cut(leader.Name, follower.Name);
            var replies = Array.ConvertAll(followers, follower => nodes.Send(follower, "INCR n"));
            nodes.Run(seconds: 0.1);
            stage.Cluster.Kill(leader);
            nodes.Run(seconds: 10);

            replies.Select(static reply => reply.Single())
                .ShouldBe(Enumerable.Range(count + 1, followers.Length).Select(static n => $"{n}"), ignoreOrder: true);
            count += followers.Length;
        }
    }

    [Fact]
    public void A_follower_that_reaches_only_the_leader_of_five_is_served()
    {
        using var stage = new MajorityStage(nodes: 5);
        var lonely = stage.Followers[0];
        foreach (var other in stage.Followers[1..])
        {
            stage.Cluster.Network.Cut(lonely.Name, other.Name);
            stage.Cluster.Network.Cut(other.Name, lonely.Name);
        }
        stage.Nodes.Run(seconds: 2);

        stage.Nodes.Ask(lonely, "INCR n").ShouldBe("1");
    }

    [Fact]
    public void A_follower_of_three_asks_nobody_whether_its_write_is_committed()
    {
        using var stage = new MajorityStage();
        var questions = 0;
        stage.Cluster.Network.StoreMessageSent += (_, _, manifest) => questions += manifest == "6" ? 1 : 0;

        stage.Nodes.Ask(stage.Followers[0], "INCR n", "GET n").ShouldBe("1");
        questions.ShouldBe(0);

        stage.Nodes.Ask(stage.Leader, "INCR n").ShouldBe("2");
        questions.ShouldBeInRange(1, 2);
    }

    [Fact]
    public void A_leader_that_hands_over_keeps_its_origin_and_gets_no_boundary()
    {
        using var stage = new MajorityStage();
        var (leader, successor) = (ReplicaOf(stage.Leader), stage.Followers[0]);
        var origin = leader.Incarnation;

        leader.Leadership.MoveTo(successor.Name).ShouldBeNull();
        stage.Nodes.Run(seconds: 1);

        stage.Nodes.Leader.ShouldBe(successor);
        leader.Incarnation.ShouldBe(origin);
        leader.Status.Boundaries.ShouldBeEmpty();
    }

    [Fact]
    public void A_pair_needs_both_nodes()
    {
        using var stage = new MajorityStage(nodes: 2);

        stage.Cluster.Kill(stage.Followers[0]);
        stage.Nodes.Run(seconds: 3);
        stage.Nodes.Ask(stage.Leader, "INCR n").ShouldContain($"(not reachable: {stage.Followers[0].Name})");
        stage.Start(stage.Followers[0]);

        stage.Nodes.Ask(stage.Leader, "INCR n").ShouldBe("1");
    }

    [Fact]
    public void The_only_node_needs_no_term()
    {
        using var stage = new MajorityStage(nodes: 1);

        stage.Nodes.Ask(stage.Leader, "INCR n").ShouldBe("1");
        ReplicaOf(stage.Leader).Status.Term.ShouldBeNull();
    }
}
