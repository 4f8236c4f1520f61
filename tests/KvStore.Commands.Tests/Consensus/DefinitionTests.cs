using KvStore.Commands.Tests.Routing;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Consensus;

/// <summary>Above level leader, a majority acknowledges changes of users and libraries.</summary>
public sealed class DefinitionTests : RoundSpec
{
    private const string NoQuorum = "NOQUORUM needed replies from 2 of 3 voters, got: n3; not applied";
    private const string LeaderLost = "the leader failed or did not answer in time; the command may have been applied";

    public DefinitionTests()
        : base(new ReplicaSettings { Durable = true })
    {
        Nodes["n3"].Turn(() => Nodes["n3"].Replica.Definitions.PutLibraries(("lib", "code")));
        Client.Lines("ACL SETUSER old on nopass +@all").ShouldBe("OK");
        Nodes.Run(100);
    }

    [Theory]
    [InlineData("ACL SETUSER new on", NoQuorum)]
    [InlineData("ACL DELUSER old", NoQuorum)]
    [InlineData("FUNCTION DELETE lib", LeaderLost)]
    [InlineData("MULTI\nFUNCTION FLUSH\nEXEC", LeaderLost)]
    public void A_node_that_has_just_been_cut_off_changes_nothing(string command, string error)
    {
        var before = Nodes["n3"].Replica.Definitions.Current;
        Isolate("n3");

        Client.Lines(command, "PING").ShouldEndWith($"{error} PONG");

        Nodes["n3"].Replica.Definitions.Current.ShouldBeSameAs(before);
    }

    [Theory]
    [InlineData("ACL DELUSER old")]
    [InlineData("CONFIG SET maxmemory 0 RequirePass secret")]
    public void By_default_a_minority_acknowledges_no_revocation(string command)
    {
        var (client, before) = (Nodes.Connect("n3"), Nodes["n3"].Replica.Definitions.Current);
        Isolate("n3");

        client.Lines(command).ShouldEndWith(NoQuorum);

        Nodes["n3"].Replica.Definitions.Current.ShouldBeSameAs(before);
    }

    [Fact]
    public void An_operator_can_revoke_a_user_without_a_majority_at_level_one()
    {
        Isolate("n3");

        Client.Lines("CONSISTENCY one", "ACL DELUSER old").ShouldBe("OK 1");
    }

    [Fact]
    public void A_change_is_acknowledged_only_once_a_majority_has_it_on_disk()
    {
        Isolate("n2");
        Nodes.Net.Stalled = Nodes["n1"].Replica;
        Client.Begin("PING", "ACL SETUSER new on", "ACL USERS");
        Nodes.Run(1_000);
        (Client.IsWaiting, Nodes["n1"].Replica.Quorum.AwaitsSync).ShouldBe((true, true));

        Nodes.Net.Stalled = null;

        Client.AwaitLines().ShouldBe("PONG OK default new old");
    }

    [Theory]
    [InlineData("ACL DELUSER old")]
    [InlineData("MULTI\nACL DELUSER old\nACL DELUSER default\nEXEC")]
    public void A_change_that_reaches_no_other_voter_has_an_unknown_outcome(string command)
    {
        Nodes.Net.Loses = static (_, _, message) => message is UsersUpdate;

        Client.Lines(command).ShouldContain("TIMEOUT needed acknowledgements from 2 of 3 voters");
    }

    [Fact]
    public void The_entry_of_a_transaction_brings_its_change_to_the_voters()
    {
        Nodes.Net.Loses = static (_, _, message) => message is UsersUpdate;

        Client.Resp("MULTI", "FUNCTION FLUSH", "EXEC").ShouldEndWith("*1 +OK");

        Nodes.Hosts.SelectMany(static host => host.Replica.Definitions.Current.Libraries).ShouldBeEmpty();
    }

    [Fact]
    public void A_transaction_that_is_rolled_back_keeps_the_libraries()
    {
        Client.Lines("MULTI", "FUNCTION FLUSH", $"KEYS {new string('x', 2_000)}", "EXEC").ShouldContain("EXECABORT");

        Nodes.Run(100);
        Nodes.Hosts.ShouldAllBe(static host => host.Replica.Definitions.Current.Libraries.Any());
    }

    [Fact]
    public void A_transaction_changes_data_users_and_libraries() =>
        Client.Resp("MULTI", "INCR n", "FUNCTION FLUSH", "ACL DELUSER old", "EXEC").ShouldEndWith("*3 :1 +OK :1");

    [Fact]
    public void A_change_builds_on_an_acknowledged_one_that_its_node_had_missed()
    {
        Isolate("n3");
        Connect("n1").Lines("ACL SETUSER old -flushall").ShouldBe("OK");
        Heal();

        Client.Lines("ACL SETUSER old -keys", "ACL LIST").ShouldEndWith("+@all -flushall -keys");
    }

    [Fact]
    public void Level_all_needs_every_voter()
    {
        Isolate("n2");

        Connect("n1", "all").Lines("ACL DELUSER old").ShouldContain("NOQUORUM needed replies from 3 of 3");
    }

    [Fact]
    public void A_client_that_deletes_its_own_user_gets_the_reply_and_no_more() =>
        Client.Lines("AUTH old any", "ACL DELUSER old", "PING").ShouldBe("OK 1");

    [Fact]
    public void A_group_with_a_majority_takes_changes_while_another_has_none()
    {
        using var groups = new TestGroups(isBalanced: false);
        groups.Run(2_000);
        groups.Net.Crash(groups["g1-2"].Replica);

        groups.Connect("g2-2").Lines("CONSISTENCY quorum", "ACL SETUSER a").ShouldBe("OK OK");
        groups.Connect("g1-1").Lines("CONSISTENCY quorum", "ACL SETUSER b", "ACL USERS")
            .ShouldEndWith("not applied a default");
    }
}
