using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Routing;

/// <summary>KVCLUSTER ON, and KVDATA VERSION on several replicas.</summary>
public sealed class OnNodeTests
{
    [Fact]
    public void With_one_group_it_runs_on_the_named_node_in_the_selected_database_and_leaves_no_link()
    {
        using var groups = OneGroup();
        var client = groups.Connect("n1");
        groups.Delays = static (_, message) => message is Mutations or BackfillRequest;
        client.Lines("SELECT 3", "SET k v", "KVCLUSTER ON n1 KVDATA VERSION k").ShouldStartWith("OK OK type string");
        client.Lines("KVCLUSTER ON n2 KVDATA VERSION k", "PING").ShouldMatch("^type none .* PONG$");
        groups.Delays = static (_, _) => false;
        groups.Run(500);
        client.Resp("KVCLUSTER ON n2 KVDATA VERSION k").ShouldBe(client.Resp("KVDATA VERSION k"));
        groups.Run(10_300);
        groups["n2"].Remote.HasCallers.ShouldBeFalse();
    }

    [Fact]
    public void It_reaches_another_group_while_VERSION_alone_stays_on_its_node()
    {
        using var groups = new TestGroups();
        var (client, far) = (groups.Connect("g1-2"), groups.KeyOf("g2"));
        client.Lines("CONSISTENCY READ leader", $"SADD {far} a b").ShouldBe("OK 2");
        groups.Run(300);
        client.Lines($"KVDATA VERSION {far}").ShouldMatch("^type none .* group g2$");
        client.Lines($"SCARD {far}", $"KVCLUSTER ON g2-2 KVDATA VERSION {far}", $"SCARD {far}")
            .ShouldMatch("^2 type set .* writer g2-1 expires -1 members 2 digest [0-9a-f]{16} group g2 +2$");
        client.Lines("KVCLUSTER ON g2-2 KVCLUSTER LEADER", "KVCLUSTER ON g1-1 KVCLUSTER LEADER").ShouldBe("g2-1 g1-1");
        client.Lines($"KVCLUSTER ON {groups["g2-2"].Replica.Incarnation:x16} KVCLUSTER LEADER").ShouldBe("g2-1");
    }

    [Fact]
    public void VERSION_does_not_follow_a_pipeline_to_the_leader()
    {
        using var groups = OneGroup();
        groups.Connect("n2").Lines("INCR a", "KVDATA VERSION a", "INCR a").ShouldMatch("^1 type string .* 2$");
        CallsOfVersion(groups, "n1").ShouldBeFalse();
        CallsOfVersion(groups, "n2").ShouldBeTrue();
    }

    [Theory]
    [InlineData("n1")]
    [InlineData("n2")]
    public void The_inner_command_must_be_listed_and_allowed_to_the_user(string node)
    {
        using var groups = OneGroup();
        var client = groups.Connect("n1");
        client.Lines("ACL SETUSER ann on nopass +kvcluster|on +kvdata|version ~a*", "AUTH ann x");
        client.Lines($"KVCLUSTER ON {node} KVDATA VERSION a").ShouldStartWith("type none");
        client.Lines($"KVCLUSTER ON {node} KVDATA VERSION b").ShouldContain("NOPERM");
        client.Lines($"KVCLUSTER ON {node} CLIENT LIST").ShouldContain("NOPERM");
        client.Lines($"KVCLUSTER ON {node} KVDATA VERSION").ShouldContain("wrong number of arguments");
        foreach (var command in new[] { "FLUSHALL", "CLIENT", "NOSUCH", "KVCLUSTER ON n1 INFO" })
            client.Lines($"KVCLUSTER ON {node} {command}").ShouldStartWith("ERR KVCLUSTER ON runs only");
    }

    [Fact]
    public void A_loading_node_answers_what_it_would_answer_directly_and_asks_no_other()
    {
        using var groups = OneGroup();
        var (client, loading) = (groups.Connect("n1"), groups.Connect("n2"));
        groups["n2"].Store.ServerInfo.Loading = true;
        client.Lines("KVCLUSTER ON n2 KVCLUSTER LEADER").ShouldBe("n1");
        client.Lines("KVCLUSTER ON n2 KVDATA VERSION k").ShouldContain("LOADING");
        loading.Lines("KVCLUSTER ON n1 INFO").ShouldContain("LOADING");
    }

    [Fact]
    public void A_node_that_is_unknown_or_silent_gets_an_error_in_bounded_time()
    {
        using var groups = OneGroup();
        var client = groups.Connect("n1");
        client.Lines("KVCLUSTER ON n9 INFO").ShouldStartWith("ERR no node is named 'n9'");
        groups.Net.Loses = static (_, _, message) => message is LinkSegment;
        var startedMs = groups.Net.NowMs;
        client.Lines("KVCLUSTER ON n2 INFO").ShouldContain("TIMEOUT node 'n2'");
        (groups.Net.NowMs - startedMs).ShouldBeLessThan(5_500);
        groups.Net.Loses = static (_, _, _) => true;
        groups.Run(3_000);
        client.Lines("KVCLUSTER ON n2 INFO").ShouldStartWith("ERR node 'n2' is unreachable");
    }

    private static bool CallsOfVersion(TestGroups groups, string node) =>
        groups[node].Store.Parts.Statistics.Figures().Commands.Any(static command => command.Name == "kvdata|version");

    private static TestGroups OneGroup() => TestGroups.OfDefaultGroup("n1", "n2");
}
