using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Routing;

/// <summary>Routing while messages are lost, and nodes stop or die.</summary>
[Trait("Category", "Slow")]
public sealed class FailureTests : RoutingSpec
{
    [Fact]
    public void A_write_runs_once_although_messages_are_lost_and_repeated_after_the_link_has_ended()
    {
        List<PeerMessage> sent = [];
        var host = HostOfClient();
        Groups.Net.Loses = (_, to, message) =>
        {
            if (to == host.Replica.Incarnation && message is LinkSegment)
                sent.Add(message);
            return message is LinkSegment && sent.Count < 3 && to != host.Replica.Incarnation;
        };
        Client.Lines($"INCR {Far}").ShouldBe("1");
        Groups.Net.Loses = static (_, _, message) => message is LinkSegment;
        Groups.Run(11_000);
        host.Remote.HasCallers.ShouldBeFalse();
        sent.ForEach(message => host.Turn(() => host.Receive(message)));
        host.Remote.HasCallers.ShouldBeFalse();
        Groups.Connect("g2-1").Lines($"GET {Far}").ShouldBe("1");
    }

    [Fact]
    public void After_a_lost_link_a_write_has_an_unknown_outcome_and_only_later_reads_are_sent_again()
    {
        Client.Lines("CONSISTENCY one");
        Groups.Net.Kill(HostOfClient().Replica);
        Client.Lines($"GET {Far}", $"SET {Far} 1", $"SET {Near} 1", $"GET {Far}")
            .ShouldMatch(@"^(ERR TIMEOUT [^;]*; the command may have been applied ){2}OK \(nil\)$");
    }

    [Fact]
    public void A_connection_reads_its_own_write_on_the_next_node_when_its_host_stops()
    {
        Client.Lines("CONSISTENCY one");
        var host = HostOfClient();
        Groups.Delays = static (_, message) => message is Mutations or BackfillRequest;
        Client.Lines($"SET {Far} mine").ShouldBe("OK");
        host.Store.ServerInfo.Stopping = true;
        Client.Begin($"GET {Far}");
        Groups.Run(300);
        Groups.Delays = static (_, _) => false;
        Client.AwaitLines().ShouldBe("mine");
        host.Remote.HasCallers.ShouldBeFalse();
    }

    [Fact]
    public void A_blocking_command_keeps_its_deadline_when_its_host_stops()
    {
        var host = HostOfClient();
        var startedMs = Groups.Net.NowMs;
        Client.Begin($"BLPOP {Far} 3");
        Groups.Run(2_000);
        host.Store.ServerInfo.Stopping = true;
        Client.AwaitLines().ShouldBe("(nil)");
        (Groups.Net.NowMs - startedMs).ShouldBeInRange(3_000, 3_300);
    }

    [Fact]
    public void A_watch_holds_when_the_connection_goes_on_to_another_node()
    {
        Client.Lines($"WATCH {Far}");
        (Groups["g2-1"].Store.ServerInfo.Stopping, Groups["g2-1"].Replica.Leadership.Declines) = (true, true);
        Client.Lines($"WATCH {{{Far}}}other", "MULTI", $"SET {Far} 1", "EXEC").ShouldBe("OK OK QUEUED OK");
    }

    [Fact]
    public void Connections_are_spread_over_the_nodes_of_a_group()
    {
        for (var i = 0; i < 4; i++)
            Groups.Connect("g1-1").Lines("CONSISTENCY one", $"GET {Far}");
        Groups.Hosts.Select(static host => host.Store.Parts.Statistics.Counters.Misses).ShouldBe([0, 0, 2, 2]);
    }

    [Fact]
    public void The_keys_of_a_group_that_is_down_get_an_error_and_the_others_go_on()
    {
        Groups.Cluster.Of("g2").ToList().ForEach(Groups.Net.Kill);
        const string down = "ERR CLUSTERDOWN no node of group g2 is serving; not applied";
        Client.Lines($"GET {Far}").ShouldBe(down);
        var nowMs = Groups.Net.NowMs;
        Client.Lines($"SET {Far} 1", $"MSET {Near} 1 {Far} 1", "DBSIZE", $"INCR {Near}")
            .ShouldBe($"{down} {down} {down} 1");
        Groups.Net.NowMs.ShouldBe(nowMs);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    [InlineData(false, true)]
    public void The_unknown_outcome_of_one_part_of_a_write_is_not_hidden_by_another_without_a_quorum(
        bool isFirst, bool isBusy)
    {
        Client.Lines("CONSISTENCY linearizable", $"SET {Far} 0").ShouldBe("OK OK");
        // The second group has a term and proposes its part. The first gets no term, or cannot end the round
        // before. Only then does its leader answer with an error of its own.
        Groups.Net.Loses = static (_, _, message) => message is Accepted or Promise;
        if (isBusy)
        {
            var other = Groups.Connect("g1-1");
            other.Lines("CONSISTENCY linearizable").ShouldBe("OK");
            other.Begin($"SET {{{Near}}}:other 1");
        }
        else
        {
            Groups["g1-1"].Turn(() => Groups["g1-1"].Replica.Leadership.MoveTo("g1-2").ShouldBeNull());
        }
        Groups.Run(300);
        Client.Lines(isFirst ? $"MSET {Far} 1 {Near} 1" : $"MSET {Near} 1 {Far} 1").ShouldStartWith("ERR TIMEOUT");

        Groups.Net.Loses = static (_, _, _) => false;
        Client.Lines($"GET {Far}", $"GET {Near}").ShouldBe("1 (nil)");
    }

    [Fact]
    public void A_split_write_that_one_group_refuses_says_that_it_was_applied_in_part()
    {
        foreach (var host in Groups.Hosts.Skip(2))
            (host.Store.ServerInfo.WriteRefusal, host.Replica.Leadership.Declines) = ("MISCONF the disk is full", true);
        Groups.Run(1_000);
        Client.Lines($"MSET {Near} 1 {Far} 1").ShouldMatch("^ERR TIMEOUT .* in some groups.*: MISCONF");
        Groups.Connect("g2-2").Lines($"INCR {Near}").ShouldBe("2");
    }
}
