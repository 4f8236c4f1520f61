using KvStore.Commands.Tests.Consensus;
using KvStore.Commands.Tests.Routing;
using KvStore.Serving.Sessions;

namespace KvStore.Commands.Tests.Indexes;

/// <summary>A flush of database 0 drops the indexes, if it takes effect.</summary>
public sealed class IndexFlushTests : RoundSpec
{
    public IndexFlushTests() => Define(Nodes);

    [Theory]
    [InlineData("one", "FLUSHALL", false)]
    [InlineData("leader", "FLUSHDB", false)]
    [InlineData("linearizable", "FLUSHALL ASYNC", false)]
    [InlineData("linearizable", "MULTI\nFLUSHDB\nEXEC", false)]
    [InlineData("leader", "SELECT 1\nFLUSHALL", false)]
    [InlineData("leader", "SELECT 1\nFLUSHDB", true)]
    [InlineData("leader", "MULTI\nSELECT 1\nFLUSHDB\nEXEC", true)]
    [InlineData("leader", "FLUSHALL WRONG", true)]
    [InlineData("one", "MULTI\nFLUSHALL\nDISCARD", true)]
    public void Only_a_flush_that_covers_database_0_drops_them(string level, string commands, bool keeps)
    {
        Connect("n3", level).Lines(commands);

        ShouldHaveIndexes(Nodes, keeps);
    }

    [Fact]
    public void A_tool_can_flush_only_the_keys()
    {
        Client.Lines("SET k v", "FLUSHALL KEEPINDEXES", "DBSIZE").ShouldBe("OK OK 0");

        ShouldHaveIndexes(Nodes, true);
    }

    [Theory]
    [InlineData("one")]
    [InlineData("linearizable")]
    public void A_flush_that_is_rolled_back_keeps_them(string level)
    {
        Connect("n3", level).Lines("MULTI", "FLUSHALL", $"KEYS {new string('x', 2_000)}", "EXEC")
            .ShouldContain("QUEUED QUEUED ERR EXECABORT");

        ShouldHaveIndexes(Nodes, true);
    }

    [Fact]
    public void A_flush_that_is_not_committed_yet_keeps_them()
    {
        ProposeOnly(Client, "FLUSHALL");
        ShouldHaveIndexes(Nodes, true);

        Heal();

        Client.AwaitLines().ShouldBe("OK");
        ShouldHaveIndexes(Nodes, false);
    }

    [Fact]
    public void A_flush_of_several_groups_drops_them()
    {
        using var groups = new TestGroups();
        Define(groups);

        groups.Connect("g2-2").Lines("FLUSHDB").ShouldBe("OK");

        ShouldHaveIndexes(groups, false);
    }

    [Theory]
    [InlineData("FLUSHALL")]
    [InlineData("MULTI\nFLUSHALL\nEXEC")]
    public void The_reply_waits_until_the_other_nodes_have_heard(string commands)
    {
        var trip = new RoundTrip();
        using var nodes = TestGroups.OfDefaultGroup(["n1", "n2"], null, () => new TestScripts { RoundTrip = trip });
        nodes.Run(2_000);
        Define(nodes);
        var client = nodes.Connect("n2");
        client.Lines("CONSISTENCY linearizable");

        client.Begin(commands);
        nodes.Run(500);
        client.IsWaiting.ShouldBeTrue();
        trip.IsOver = true;

        client.AwaitLines().ShouldContain("OK");
        ShouldHaveIndexes(nodes, false);
    }

    private static void Define(TestGroups nodes)
    {
        var host = nodes.Hosts.First();
        host.Turn(() => host.Replica.Definitions.PutIndexes(("index", "text"), ("alias", "text")).ShouldBeNull());
        ShouldHaveIndexes(nodes, true);
    }

    private static void ShouldHaveIndexes(TestGroups nodes, bool hasIndexes)
    {
        nodes.Run(100);
        nodes.Hosts.Select(static host => host.Replica.Definitions.Current.Indexes.Count()).Distinct()
            .ShouldBe([hasIndexes ? 2 : 0]);
    }

    private sealed class RoundTrip : IAnnouncement
    {
        public bool IsOver { get; set; }

        public bool IsBlocked => false;
    }
}
