using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Shards;

public sealed class KvShardsTests
{
    [Fact]
    public void One_group_is_shown_and_has_nothing_to_rebalance()
    {
        using var cluster = new ShardCluster("g1-1", "g1-2");
        cluster.Fill(10);
        var status = cluster.Ask("g1-2", "KVSHARDS STATUS");
        status.ShouldStartWith("epoch: 0\ng1 | ready | 16384 slots [0-16383] | 10 keys | ");
        status.ShouldContain("| leader g1-1\n  g1-1 | ready | \n  g1-2 | ready |");
        cluster.Ask("g1-2", "KVSHARDS PLAN").ShouldEndWith(": nothing to do");
        cluster.Ask("g1-2", "KVSHARDS START").ShouldBe("OK");
        cluster.Net.UnderWay.ShouldNotContain(static sent => sent.Message is GroupMessage);
        cluster.Ask("g1-2", "KVSHARDS CANCEL").ShouldBe("ERR no rebalance is running");
    }

    [Fact]
    public void A_plan_that_one_node_showed_starts_on_another_and_spares_get_no_slots()
    {
        using var cluster = new ShardCluster("g1-1", "g2-1", "spare-1");
        cluster.Fill(100);
        var plan = cluster.Ask("g1-1", "KVSHARDS PLAN").Split('\n');
        plan[1..].ShouldBe(["g1 -> g2 | slots 8192-16383 | about 50 keys"]);
        cluster["g1-1"].Replica.Groups.Map.IsRebalancing.ShouldBeFalse();

        cluster.Rebalance("spare-1", plan[0]);

        var status = cluster.Ask("g2-1", "KVSHARDS STATUS");
        status.ShouldContain("g1 | ready | 8192 slots [0-8191] | 48 keys");
        status.ShouldContain("g2 | ready | 8192 slots [8192-16383] | 52 keys");
        status.ShouldEndWith("spare: spare-1 | loading | ");
        cluster["spare-1"].ServerInfo.Administered.ShouldBe([$"KVSHARDS START {plan[0]}"]);
    }

    [Fact]
    public void A_plan_is_refused_once_another_group_has_joined()
    {
        using var cluster = new ShardCluster("g1-1", "g2-1");
        var plan = cluster.Ask("g1-1", "KVSHARDS PLAN").Split('\n')[0];
        cluster.Start("g3-1");
        cluster.Ask("g1-1", $"KVSHARDS START {plan}").ShouldStartWith("ERR the cluster has changed since");
    }

    [Theory]
    [InlineData("START DRAIN g7", "ERR there is no group 'g7'; KVSHARDS STATUS lists them")]
    [InlineData("PLAN DRAIN g1 g2", "ERR no group would be left to own the slots; add a group first")]
    [InlineData("START DRAIN", "ERR syntax error")]
    [InlineData("START THROTTLE", "ERR syntax error")]
    [InlineData("PLAN THROTTLE 1", "ERR syntax error")]
    [InlineData("START THROTTLE x", "ERR value is not an integer or out of range")]
    [InlineData("START THROTTLE -1", "ERR the throttle must be from 0 (none) to 2147483647 entries per second")]
    [InlineData("THROTTLE 5", "ERR no rebalance is running")]
    public void A_bad_request_changes_nothing(string request, string error)
    {
        using var cluster = new ShardCluster("g1-1", "g2-1");
        cluster.Ask("g2-1", "KVSHARDS " + request).ShouldBe(error);
        cluster.Net.Run(500);
        cluster["g1-1"].Replica.Groups.Map.Plan.Number.ShouldBe(0);
    }

    [Theory]
    [InlineData(10_000, 0)]
    [InlineData(0, 10_000)]
    public void A_plan_must_fit_the_memory_of_the_receiver(int limit, int ceiling)
    {
        using var cluster = new ShardCluster("g1-1");
        cluster.Fill(1_000);
        cluster.Settings = settings => settings with { MemoryLimitBytes = limit, CapacityBytes = ceiling };
        cluster.Start("g2-1");
        cluster.Ask("g1-1", "KVSHARDS START").ShouldStartWith("ERR the plan does not fit: group g2 would need about");
    }

    [Fact]
    public void An_incomplete_group_gets_no_slots_and_can_be_left_out_of_one_plan()
    {
        using var cluster = new ShardCluster();
        cluster.Settings = static settings => settings with { Group = settings.Group with { ReplicationFactor = 2 } };
        cluster.Start("g1-1", "g1-2", "g2-1");
        cluster.Ask("g1-1", "KVSHARDS START")
            .ShouldBe("ERR group g2 is not complete and cannot take slots: group g2 has 1 of 2 nodes");
        cluster.Ask("g1-1", "KVSHARDS START DRAIN g2").ShouldBe("OK");
        cluster.Start("g2-2");
        cluster.Ask("g1-1", "KVSHARDS PLAN").ShouldContain("g1 -> g2");
    }

    [Fact]
    public void A_drained_group_that_has_lost_a_node_can_be_undrained()
    {
        using var cluster = new ShardCluster();
        cluster.Settings = static settings => settings with { Group = settings.Group with { ReplicationFactor = 3 } };
        cluster.Start("g1-1", "g1-2", "g2-1", "g2-2", "g2-3");
        cluster.Rebalance("g1-1", "");
        cluster.Rebalance("g1-1", "DRAIN g2");

        cluster.Net.Crash(cluster["g2-3"].Replica);
        cluster.Net.Run(5_000);

        cluster.Ask("g1-1", "KVSHARDS START UNDRAIN g2").ShouldBe("OK");
    }

    [Fact]
    public void A_throttled_rebalance_shows_its_progress_and_can_be_cancelled()
    {
        using var cluster = new ShardCluster("g1-1", "g2-1");
        cluster.Fill(1_000);
        cluster.Ask("g2-1", "KVSHARDS START THROTTLE 10").ShouldBe("OK");
        cluster.Net.Run(2_000);
        cluster.Ask("g2-1", "KVSHARDS STATUS").ShouldMatch(
            @"8192 slots left\nmove: g1 -> g2 \| slots 8192-16383 \| copying \| \d\d of 502 keys$");
        cluster.Ask("g1-1", "KVSHARDS START").ShouldBe("ERR a rebalance is running; wait for it, or cancel it");
        cluster.Ask("g1-1", "KVSHARDS THROTTLE 20").ShouldBe("OK");
        cluster.Net.DeliverAll();
        cluster["g2-1"].Replica.Groups.Map.Plan.EntriesPerSecond.ShouldBe(20);

        cluster.Ask("g2-1", "KVSHARDS CANCEL").ShouldBe("OK");
        cluster.Net.Run(2_000);
        var status = cluster.Ask("g2-1", "KVSHARDS STATUS");
        status.ShouldContain("g1 | ready | 16384 slots [0-16383] | 1000 keys");
        status.ShouldNotContain("rebalancing");
    }

    [Fact]
    public void The_status_names_the_replica_or_the_majority_that_a_rebalance_waits_for()
    {
        using var cluster = new ShardCluster("g1-1", "g1-2", "g1-3", "g2-1");
        cluster.Fill(100);
        cluster.Ask("g2-1", "KVSHARDS START THROTTLE 1").ShouldBe("OK");
        cluster.Net.Kill(cluster["g1-3"].Replica);
        cluster.Net.Run(3_000);
        cluster.Ask("g2-1", "KVSHARDS STATUS").ShouldContain("waiting: g1-3 of group g1 is away or loading");
        cluster.Net.Kill(cluster["g1-2"].Replica);
        cluster.Net.Run(3_000);
        cluster.Ask("g2-1", "KVSHARDS CANCEL").ShouldBe(
            "ERR nothing was changed: group g1 decides the slot map and has no majority: 1 of its 3 voters are live");
    }

    [Fact]
    public void A_drained_first_group_is_released_after_it_has_handed_the_map_over_and_stays_empty()
    {
        using var cluster = new ShardCluster("g1-1", "g2-1");
        cluster.Fill(20);
        cluster.Ask("g1-1", "KVSHARDS START DRAIN g1").ShouldBe("OK");
        cluster.RunUntil(() => cluster.Ask("g1-1", "KVSHARDS STATUS").Contains("g1 | drained | 0 slots"));
        cluster["g2-1"].Replica.Groups.Map.FirstGroup.ShouldBe("g2");
        cluster.Ask("g2-1", "KVSHARDS PLAN").ShouldEndWith(": nothing to do");
    }

    [Fact]
    public void UNDRAIN_gives_a_drained_group_slots_again_also_while_another_is_drained()
    {
        using var cluster = new ShardCluster("g1-1", "g2-1");
        cluster.Ask("g1-1", "KVSHARDS START DRAIN g1").ShouldBe("OK");
        cluster.RunUntil(() => cluster.Ask("g2-1", "KVSHARDS STATUS").Contains("g1 | drained | 0 slots"));
        cluster.Ask("g2-1", "KVSHARDS PLAN UNDRAIN g9").ShouldContain("there is no group 'g9'");
        cluster.Ask("g2-1", "KVSHARDS PLAN UNDRAIN").ShouldContain("syntax error");
        cluster.Ask("g2-1", "KVSHARDS PLAN UNDRAIN g1 DRAIN g1").ShouldContain("both drained and undrained");
        cluster.Ask("g2-1", "KVSHARDS START UNDRAIN g1 DRAIN g2").ShouldBe("OK");
        cluster.RunUntil(() => cluster.Ask("g1-1", "KVSHARDS STATUS").Contains("g2 | drained | 0 slots"));
        cluster.Ask("g1-1", "KVSHARDS STATUS").ShouldContain("g1 | ready | 16384 slots");
    }

    [Fact]
    public void A_voter_that_accepted_damage_is_named_while_the_slot_map_waits_for_another()
    {
        using var cluster = new ShardCluster("g1-1", "g1-2", "g1-3", "g2-1");
        cluster.Net.Kill(cluster["g1-3"].Replica);
        cluster.Net.Turn(cluster["g1-2"].Replica, static replica => replica.Persistence.ForgetVote());
        cluster.Net.Run(3_000);
        cluster.Ask("g1-1", "KVSHARDS START").ShouldContain("needs all of its voters, because g1-2 accepted damage");
    }

    [Fact]
    public void A_request_that_is_lost_is_repeated_and_one_that_is_never_answered_times_out()
    {
        using var cluster = new ShardCluster("g1-1", "g2-1");
        cluster.Net.Loses = static (_, _, message) => message is PlanRequest;
        cluster.Ask("g2-1", "KVSHARDS START").ShouldStartWith("ERR TIMEOUT the request may still take effect");
        var lost = 0;
        cluster.Net.Loses = (_, _, message) => message is PlanRequest && lost++ < 2;
        cluster.Ask("g2-1", "KVSHARDS START").ShouldBe("OK");
    }

    [Fact]
    public void INFO_counts_the_keys_of_all_groups_and_those_of_the_node()
    {
        using var cluster = new ShardCluster("g1-1", "g2-1");
        cluster.Rebalance("g1-1");
        cluster.Fill(100, expiresAtMs: TestStore.StartMs + 1_000_000);
        cluster.Ask("g2-1", "INFO keyspace").ShouldContain("db0:keys=100,expires=100,");
        cluster.Ask("g2-1", "INFO cluster").ShouldContain("group:g2\nlocal_keys:52");
    }

    [Fact]
    public void A_node_with_part_of_the_keys_exports_only_ranges_that_it_serves()
    {
        using var cluster = new ShardCluster("g1-1", "g2-1");
        cluster.Fill(100);
        cluster.Rebalance("g1-1");
        cluster.Ask("g1-1", "KVDATA EXPORT 0").ShouldStartWith("ERR the keys are spread over groups");
        cluster.Ask("g1-1", "KVDATA EXPORT 0 FORMAT 9 RANGE 32")
            .ShouldBe("ERR TRYAGAIN group g1 does not serve range 32 now");
        cluster.Ask("g1-1", "KVDATA EXPORT 0 FORMAT 9 RANGE 64").ShouldBe("ERR the range must be from 0 to 63");
        var counts = Enumerable.Range(0, 64).Select(range => cluster.Send(
            range < 32 ? "g1-1" : "g2-1",
            TestStore.Encode("KVDATA", "EXPORT", "0", "FORMAT", "9", "RANGE", $"{range}")));
        counts.Sum(static page => int.Parse(page.TrimEnd().Split(':')[^1])).ShouldBe(100);
    }
}
