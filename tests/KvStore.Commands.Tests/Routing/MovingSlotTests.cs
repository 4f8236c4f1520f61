using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Commands.Tests.Routing;

/// <summary>Commands on slots that move from the second group to the first.</summary>
[Trait("Category", "Slow")]
public sealed class MovingSlotTests : RoutingSpec
{
    [Theory]
    [InlineData("INCR {far}", "1")]
    [InlineData("MULTI\nINCR {far}\nEXEC", "OK QUEUED 1")]
    [InlineData("EVAL \"INCR $1\" 1 {far}", ":1")]
    [InlineData("CONSISTENCY linearizable\nINCR {far}", "OK 1")]
    public void A_command_that_is_overtaken_by_a_fence_runs_only_at_the_new_owner(string commands, string replies)
    {
        var client = Groups.Connect("g2-2");
        Groups.Cluster.Plan(0, "g2");
        Groups.RunUntil(() => Groups.Cluster.Map.Move is not null);
        Groups.Delays = static (_, message) => message is LinkSegment;
        client.Begin(commands.Replace("{far}", Far, StringComparison.Ordinal));
        Groups.RunUntil(() => Groups["g2-1"].Replica.Groups.Owned.IsEmpty);
        Groups.Delays = static (_, _) => false;
        client.AwaitLines().ShouldBe(replies);
        Groups.RunUntil(() => Groups.Cluster.IsAtRest);
        Groups.Run(100);
        Groups.Hosts.Select(host => ReplicaCluster.Get(host.Replica, Far)).ShouldBe(["1", "1", null, null]);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(20_000)]
    public void A_document_moves_with_its_deadline_and_every_update(int length)
    {
        var text = $"\"{new string('x', length)}\"";
        Client.Resp($"JSON.SET {Far} $ [0,{text}]", $"EXPIRE {Far} 9000").ShouldBe("+OK :1");
        var deadline = Client.Resp($"PEXPIRETIME {Far}");
        Groups.Cluster.Plan(0, "g2");
        var updates = 0;
        while (!Groups["g2-1"].Replica.Groups.Served.IsEmpty)
        {
            (++updates).ShouldBeLessThan(1_000);
            Client.Resp($"JSON.NUMINCRBY {Far} [0] 1").ShouldEndWith($" {updates}");
            Groups.Run(100);
        }
        Groups.RunUntil(() => Groups.Cluster.IsAtRest);

        Client.Resp($"JSON.GET {Far}", $"PEXPIRETIME {Far}").ShouldEndWith($" [{updates},{text}] {deadline}");
    }

    [Fact]
    public void A_field_moves_with_its_last_renewal()
    {
        Client.Resp($"HSET {Far} a 1 b 2").ShouldBe(":2");
        Groups.Cluster.Plan(0, "g2");
        var deadline = 9_000_000_000;
        while (!Groups["g2-1"].Replica.Groups.Served.IsEmpty)
        {
            (++deadline).ShouldBeLessThan(9_000_001_000);
            Client.Resp($"HEXPIREAT {Far} {deadline} FIELDS 1 a").ShouldBe("*1 :1");
            Groups.Run(100);
        }
        Groups.RunUntil(() => Groups.Cluster.IsAtRest);

        Client.Resp($"HEXPIRETIME {Far} FIELDS 2 a b", $"HGET {Far} a").ShouldBe($"*2 :{deadline} :-1 $1 1");
    }

    [Fact]
    public void A_fence_that_lasts_too_long_gets_TRYAGAIN_and_other_keys_go_on()
    {
        RunUntilFenced();
        Client.Lines($"SET {Far} 1", "DBSIZE", $"INCR {Near}").ShouldMatch("^(ERR TRYAGAIN .*not applied ){2}1$");
        Client.Resp($"SET {Far} 1").ShouldStartWith("-TRYAGAIN ");
        Client.Resp($"SET {Far} 1", $"INCR {Near}").ShouldMatch("^-UNAVAILABLE TRYAGAIN .*not applied :2$");
    }

    [Fact]
    public void A_stopping_node_refuses_a_command_that_waits_for_a_fence()
    {
        RunUntilFenced();
        Client.Begin($"SET {Far} 1");
        Groups["g1-2"].Store.ServerInfo.Stopping = true;
        Client.AwaitLines().ShouldStartWith("ERR LOADING this node is shutting down");
    }

    [Fact]
    public void A_pipeline_waits_for_a_fence_and_goes_on_at_the_new_owner()
    {
        RunUntilFenced();
        Client.Begin("PING", $"GET {Far}", $"BLPOP {Far} 0");
        Groups.Delays = static (_, _) => false;
        Groups.Run(1_000);
        Groups.Connect("g2-1").Lines($"RPUSH {Far} job");
        Client.AwaitLines().ShouldBe($"PONG (nil) {Far} job");
    }

    [Fact]
    public void A_gateway_with_an_old_map_learns_the_new_one_from_the_node_that_hands_its_command_back()
    {
        Client.Lines($"MSET {Near} 1 {Far} 1");
        var gateway = Groups["g1-2"].Replica;
        Groups.Cluster.Plan(0, "g2");
        Groups.RunUntil(() => Groups.Cluster.Map.Move is not null);
        Groups.Net.Loses = (_, to, message) => to == gateway.Incarnation && message is MapUpdate or NodeHeartbeat;
        Groups.RunUntil(() => Groups.Cluster.Of("g2").All(static replica => replica.Groups.Served.IsEmpty));
        gateway.Groups.Map.Epoch.ShouldBeLessThan(Groups.Cluster.Map.Epoch);
        Groups.Net.Loses = static (_, _, _) => false;
        Client.Lines($"DEL {Near} {Far}", "DBSIZE").ShouldBe("2 0");
    }

    [Theory]
    [InlineData("g1-2")]
    [InlineData("g2-1")]
    [InlineData("g2-2")]
    public void Waiters_follow_their_key_to_the_new_owner(string gateway)
    {
        var popper = Groups.Connect(gateway).Begin($"BLPOP {Far} 0");
        Groups.Rebalance("g2");
        Groups.Run(200);
        Client.Lines($"RPUSH {Far} job").ShouldBe("1");
        popper.AwaitLines().ShouldBe($"{Far} job");
    }

    [Theory]
    [InlineData("g1-2")]
    [InlineData("g2-2")]
    public void XREAD_misses_no_entry_that_is_added_before_it_waits_again(string gateway)
    {
        var reader = Groups.Connect(gateway).Begin($"XREAD BLOCK 0 STREAMS {Far} $");
        Groups.Run(100);
        Groups.Delays = static (_, message) => message is LinkSegment;
        Groups.Rebalance("g2");
        Groups.Connect("g1-1").Lines($"XADD {Far} 1-1 f v");
        Groups.Run(100);
        Groups.Delays = static (_, _) => false;
        reader.AwaitLines().ShouldBe($"{Far} 1-1 f v");
    }

    [Theory]
    [InlineData("g1-2")]
    [InlineData("g2-2")]
    public void A_watch_sees_a_write_that_ran_while_its_key_was_in_another_group(string gateway)
    {
        var client = Groups.Connect(gateway);
        client.Lines($"WATCH {Far}");
        Groups.Rebalance("g2");
        Client.Lines($"SET {Far} 1");
        Groups.Rebalance("g1");
        client.Lines("MULTI", $"SET {Far} 2", "EXEC").ShouldBe("OK QUEUED (nil)");
    }

    [Fact]
    public void A_watched_key_may_move_to_a_group_where_an_earlier_watch_has_ended_unseen()
    {
        Client.Lines($"WATCH {Far}", "UNWATCH").ShouldBe("OK OK");
        Client.Lines($"WATCH {Near}").ShouldBe("OK");
        var map = Groups.Cluster.Map;
        GroupSlots[] swapped =
            [map["g1"] with { Target = map["g2"].Owned }, map["g2"] with { Target = map["g1"].Owned }];
        Groups.Net.Turn(Groups["g1-1"].Replica, r => r.Groups.RequestPlan(map.Plan.Number + 1, map.With(swapped), 0));
        Groups.RunUntil(() => Groups.Cluster.Map["g2"].Owned == map["g1"].Owned && Groups.Cluster.IsAtRest);

        Client.Lines("MULTI", $"SET {Near} 1", "EXEC").ShouldBe("OK QUEUED OK");
    }

    [Fact]
    public void FLUSHALL_during_a_move_deletes_key_by_key()
    {
        Client.Lines($"MSET {Near} 1 {Far} 1");
        Groups.Delays = static (_, message) => message is SlotChunkAck;
        Groups.Cluster.Plan(0, "g2");
        Groups.RunUntil(() => Groups.Hosts.All(static host => host.Replica.Groups.Map.Move is not null));
        Client.Lines("FLUSHALL").ShouldBe("OK");
        Groups.Delays = static (_, _) => false;
        Groups.RunUntil(() => Groups.Cluster.IsAtRest);
        Client.Lines("DBSIZE").ShouldBe("0");
        Groups.Hosts.ShouldAllBe(static host => host.Replica.Data.Flushes.OfAll.Clock == 0);
    }

    [Fact]
    public void A_donor_that_has_not_heard_of_the_commit_does_not_count_the_moved_keys()
    {
        using var groups = new TestGroups(groups: 3, isBalanced: false);
        groups.Rebalance("g3");
        var client = groups.Connect("g1-2");
        client.Lines($"MSET {string.Join(" 1 ", Enumerable.Range(0, 200))} 1");
        groups.Delays = static (to, message) =>
            to.Groups.Name == "g2" && message is MapUpdate { Map.Move: { From: "g2", Phase: MovePhase.Committed } };
        groups.Cluster.Plan(0);
        groups.RunUntil(() => groups["g1-2"].Replica.Groups.Map.Move is { From: "g2", Phase: MovePhase.Committed });

        client.Lines("DBSIZE").ShouldContain("TRYAGAIN");

        groups.Delays = static (_, _) => false;
        client.Lines("DBSIZE").ShouldBe("200");
    }

    [Fact]
    public void A_scan_misses_no_key_while_slots_move()
    {
        string[] keys = [.. Enumerable.Range(0, 400).Select(n => n < 200 ? $"{{{Far}}}{n}" : $"key{n}")];
        Client.Lines($"MSET {string.Join(" 1 ", keys)} 1");
        Groups.Run(100);
        var hasMoved = false;
        var found = ScanAll(cursor =>
        {
            var reply = Client.Lines($"SCAN {cursor} COUNT 20");
            if (!hasMoved && (hasMoved = reply.Contains('{', StringComparison.Ordinal)))
                Groups.Rebalance("g2");
            return reply;
        });
        found.Distinct().Order().ShouldBe(keys.Order());
    }

    // The receiver never gets the last keys, so the fence stays.
    private void RunUntilFenced()
    {
        Groups.Delays = static (_, message) => message is SlotChunk { IsLast: true };
        Groups.Cluster.Plan(0, "g2");
        Groups.RunUntil(() => Groups.Hosts.All(static host => !host.Replica.Groups.Map.Fenced.IsEmpty));
    }
}
