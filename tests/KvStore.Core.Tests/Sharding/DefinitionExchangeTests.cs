using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Tests.Sharding;

public sealed class DefinitionExchangeTests : IDisposable
{
    private readonly GroupCluster _cluster = new(groups: 2, replicas: 1);

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void A_change_reaches_all_groups_at_once_and_a_lost_deletion_is_repaired()
    {
        Put(_cluster["g2-1"], "ann", "on");
        _cluster.Net.DeliverAll();
        UsersOf(_cluster["g1-1"]).ShouldBe("ann on");

        _cluster.Net.Loses = static (_, _, message) => message is MapUpdate;
        Put(_cluster["g1-1"], "ann", "");
        _cluster.Net.Run(1_000);
        UsersOf(_cluster["g2-1"]).ShouldBe("ann on");
        _cluster.Net.Loses = static (_, _, _) => false;
        _cluster.Net.Run(1_000);
        _cluster.Net.Replicas.Select(UsersOf).ShouldBe(["", ""]);
    }

    [Fact]
    public void A_new_group_does_not_serve_before_it_has_the_users_and_brings_none_in()
    {
        Put(_cluster["g1-1"], "default", "secret");
        _cluster.Net.Loses = static (_, _, message) => message is GroupMessage;
        var (first, second) = (_cluster.Start("g3-1", "g3"), _cluster.Start("g3-2", "g3"));
        _cluster.Net.Run(2_000);
        Put(second, "intruder", "on");
        _cluster.Net.Run(25_000);
        (first.Ready, second.Ready, first.Groups.AwaitsUsers).ShouldBe((false, false, true));

        // One node joins, while its peer still has the group's own users.
        _cluster.Net.Loses = (_, to, message) => message is MapUpdate && to == second.Incarnation;
        _cluster.RunUntil(() => first.Ready);
        UsersOf(first).ShouldBe("default secret");
        _cluster.Net.Run(2_000);
        _cluster.Net.Loses = static (_, _, _) => false;
        _cluster.RunUntil(() => second.Ready);
        _cluster.Net.Replicas.Select(UsersOf).ShouldAllBe(static users => users == "default secret");
    }

    [Fact]
    public void A_restarted_group_does_not_serve_before_it_has_the_changes_that_it_missed()
    {
        _cluster.Net.Run(2_000);
        var restart = _cluster.Crash(_cluster["g2-1"]);
        Put(_cluster["g1-1"], "default", "secret");
        _cluster.Net.Loses = static (_, _, message) => message is MapUpdate;
        restart();
        _cluster.Net.Run(5_000);
        (_cluster["g2-1"].Groups.Map.Epoch > 0, _cluster["g2-1"].Ready).ShouldBe((true, false));

        _cluster.Net.Loses = static (_, _, _) => false;
        _cluster.RunUntil(() => _cluster["g2-1"].Ready);
        UsersOf(_cluster["g2-1"]).ShouldBe("default secret");
    }

    [Fact]
    public void A_group_restarts_with_its_stored_users_while_the_others_are_gone()
    {
        Put(_cluster["g1-1"], "default", "secret");
        _cluster.Net.Run(2_000);
        _cluster.Crash(_cluster["g1-1"]);
        _cluster.Crash(_cluster["g2-1"])();
        _cluster.RunUntil(() => _cluster["g2-1"].Ready);
        UsersOf(_cluster["g2-1"]).ShouldBe("default secret");
    }

    [Fact]
    public void A_cluster_with_users_ignores_the_map_and_the_users_of_another_cluster()
    {
        using var plain = new GroupCluster(groups: 1, replicas: 1);
        var node = plain["g1-1"];
        plain.Net.Turn(node, static r => r.Definitions.PutUsers(("default", "secret")));

        var foreign = new MapUpdate(new(99), SlotMap.Initial with { Lineage = 99, Epoch = 1 })
        {
            Definitions = DefinitionSet.Empty.With(DefinitionKind.User, nowMs: 1, ("intruder", "on")),
        };
        plain.Net.Turn(node, r => r.Receive(foreign));

        (node.Groups.Map.Epoch, UsersOf(node)).ShouldBe((0, "default secret"));
    }

    private static string UsersOf(Replica replica) =>
        string.Join(", ", replica.Definitions.Current.Users.Select(static user => $"{user.Name} {user.Rules}"));

    private void Put(Replica replica, string name, string rules) =>
        _cluster.Net.Turn(replica, r => r.Definitions.PutUsers((name, rules)).ShouldBeNull());
}
