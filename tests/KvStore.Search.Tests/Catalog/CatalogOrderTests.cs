using KvStore.Commands.Tests.Routing;
using KvStore.Core.Replication.Messages;
using KvStore.Search.Tests.Queries;

namespace KvStore.Search.Tests.Catalog;

/// <summary>At the default level, changes of indexes and libraries have one order in the whole cluster.</summary>
public sealed class CatalogOrderTests
{
    private const string Create = "FT.CREATE i SCHEMA n NUMERIC";

    [Theory]
    [InlineData(1, "g1-2", "g1-3", Create, "Index already exists")]
    [InlineData(1, "g1-1", "g1-3", $"MULTI\n{Create}\nEXEC", "Index already exists")]
    [InlineData(2, "g1-2", "g2-1", Create, "Index already exists")]
    [InlineData(2, "g2-2", "g2-3", $"MULTI\n{Create}\nEXEC", "Index already exists")]
    [InlineData(2, "g1-1", "g2-3", "FT.DROPINDEX old", "Unknown Index name")]
    [InlineData(1, "g1-2", "g1-3", "FUNCTION DELETE lib", "Library not found")]
    [InlineData(2, "g1-2", "g2-3", "FUNCTION DELETE lib", "Library not found")]
    public void Of_two_concurrent_changes_one_fails(int groups, string one, string other, string change, string error)
    {
        using var cluster = Start(groups);
        var nodes = cluster.Groups;
        TestClient[] clients = [nodes.Connect(one), nodes.Connect(other)];
        nodes.Delays = static (_, _) => true;
        Array.ForEach(clients, client => client.Begin(change));
        nodes.Delays = static (_, _) => false;

        var replies = Array.ConvertAll(clients, static client => client.AwaitLines());

        replies.Count(reply => reply.EndsWith(error, StringComparison.Ordinal)).ShouldBe(1);
        replies.Count(static reply => reply.EndsWith("OK", StringComparison.Ordinal)).ShouldBe(1);
    }

    [Fact]
    public void A_change_is_invisible_until_it_is_committed_and_runs_once_in_a_failover()
    {
        using var cluster = Start(groups: 1);
        var (nodes, client) = (cluster.Groups, cluster.Connect("g1-3"));
        nodes.Net.Loses = static (_, _, message) => message is Accepted;
        client.Begin(Create);
        nodes.RunUntil(() => nodes["g1-1"].Replica.Quorum.Sequencer.HasTail);
        nodes.Net.Replicas.ShouldAllBe(static replica => replica.Definitions.Current.FindIndex("i").Length == 0);

        nodes.Cluster.Crash(nodes.Cluster["g1-1"]);
        nodes.Net.Loses = static (_, _, _) => false;

        client.AwaitLines().ShouldBe("OK");
        client.Lines("FT._LIST").ShouldBe("i old");
    }

    [Fact]
    public void A_node_that_has_missed_a_change_lists_it()
    {
        using var cluster = Start(groups: 2);
        var nodes = cluster.Groups;
        nodes.Net.Loses = static (_, _, message) => message is IndexUpdate or IndexAnswer;

        nodes.Connect("g1-2").Lines(Create).ShouldBe("OK");

        nodes.Connect("g2-2").Lines("FT._LIST").ShouldBe("i old");
    }

    [Theory]
    [InlineData("g1-1", "HSET k n 2", "(nil)")]
    [InlineData("g1-1", "PING", "OK 0")]
    [InlineData("g1-2", "HSET k n 2", "(nil)")]
    [InlineData("g1-2", "PING", "OK 0")]
    public void A_watch_guards_a_transaction_with_a_change(string node, string meanwhile, string result)
    {
        using var cluster = Start(groups: 1);
        var client = cluster.Connect(node);
        client.Lines("HSET k n 1", "WATCH k").ShouldBe("1 OK");
        cluster.Connect("g1-3").Lines(meanwhile);

        client.Lines("MULTI", Create, "HSET k n 3", "EXEC").ShouldBe($"OK QUEUED QUEUED {result}");
    }

    [Fact]
    public void The_changes_of_a_pipeline_share_a_round()
    {
        using var cluster = Start(groups: 1);
        var sequencer = cluster.Groups["g1-1"].Replica.Quorum.Sequencer;
        var before = sequencer.Committed;

        cluster.Connect("g1-2").Lines([.. Enumerable.Range(0, 20).Select(static i => $"FT.ALIASADD a{i} old")])
            .Split(' ').Distinct().ShouldBe(["OK"]);

        (sequencer.Committed - before).ShouldBeInRange(1, 4);
    }

    private static SearchCluster Start(int groups)
    {
        var cluster = new SearchCluster(new(groups, replicas: 3));
        var host = cluster.Groups["g1-1"];
        host.Turn(() => host.Replica.Definitions.PutLibraries(("lib", "code")));
        cluster.Connect("g1-1").Lines("FT.CREATE old SCHEMA n NUMERIC").ShouldBe("OK");
        cluster.Groups.Run(1_000);
        return cluster;
    }
}
