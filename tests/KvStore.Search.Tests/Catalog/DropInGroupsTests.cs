using KvStore.Commands.Tests.Routing;
using KvStore.Core.Replication.Messages;
using KvStore.Search.Tests.Queries;

namespace KvStore.Search.Tests.Catalog;

/// <summary>Two groups with documents and one other key. A part of the drop has time for only one step.</summary>
public sealed class DropInGroupsTests : IDisposable
{
    private const int Documents = 400;
    private const string Drop = "FT.DROPINDEX i DD";

    private readonly SearchCluster _cluster = new(new(groups: 2, replicas: 3));
    private readonly TestClient _other;

    public DropInGroupsTests()
    {
        _other = _cluster.Connect("g1-2", "linearizable");
        foreach (var numbers in Enumerable.Range(0, Documents).Chunk(100))
            _other.Lines([.. numbers.Select(static n => $"HSET d{n} n {n}")]);
        _other.Lines("HSET kept n 1", "FT.CREATE i PREFIX 1 d SCHEMA n NUMERIC").ShouldBe("1 OK");
        foreach (var host in Groups.Hosts)
            host.Store.Time.Step = TimeSpan.FromMilliseconds(1);
    }

    private TestGroups Groups => _cluster.Groups;

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData("one", "KVSHARDS PIN 0 d1")]
    [InlineData("leader", "g2")]
    [InlineData("linearizable", "g1")]
    [InlineData("linearizable", "g2")]
    public void No_document_is_missed_when_keys_move_between_two_parts(string level, string move)
    {
        var client = BeginDrop(level);
        Groups.Delays = static (to, message) => message is LinkSegment && to.Groups.Name == "g2";
        if (move is ['g', _])
            Groups.Rebalance(move);
        else
            Groups.Connect("g1-1").Lines(move).ShouldBe("OK");
        client.IsWaiting.ShouldBeTrue();
        Groups.Delays = static (_, _) => false;

        client.AwaitLines().ShouldBe("OK");

        ShouldBeDropped();
    }

    [Fact]
    public void The_next_leader_goes_on_at_linearizable()
    {
        var client = BeginDrop("linearizable");

        Groups.Cluster.Crash(Groups.Cluster["g2-1"]);

        client.AwaitLines().ShouldBe("OK");
        ShouldBeDropped();
    }

    [Fact]
    public void A_drop_that_has_failed_keeps_the_index_and_can_be_repeated()
    {
        var client = BeginDrop("leader");

        _other.Lines("ACL SETUSER ann resetkeys %R~d*");
        client.AwaitLines().ShouldContain("NOPERM");
        _other.Lines("ACL SETUSER ann ~d*", "FT._LIST").ShouldBe("OK i");

        client.Lines(Drop).ShouldBe("OK");
        ShouldBeDropped();
    }

    [Fact]
    public void An_index_that_is_replaced_meanwhile_ends_the_drop()
    {
        var client = BeginDrop("leader");

        Groups.Connect("g1-2").Lines("FT.DROPINDEX i", "FT.CREATE i SCHEMA t TAG").ShouldBe("OK OK");

        client.AwaitLines().ShouldContain("changed or dropped meanwhile");
        _other.Lines("FT._LIST").ShouldBe("i");
        _other.Lines("DBSIZE").ShouldNotBe("1");
    }

    private TestClient BeginDrop(string level)
    {
        var client = _cluster.Connect("g1-2", level);
        client.Lines("ACL SETUSER ann on nopass +ft.dropindex ~d*", "AUTH ann any").ShouldBe("OK OK");
        client.Begin(Drop);
        Groups.RunUntil(() => Groups.Cluster["g2-1"].Data.KeyCount < Documents / 3);
        client.IsWaiting.ShouldBeTrue();
        return client;
    }

    private void ShouldBeDropped()
    {
        Groups.Run(1_000);
        _other.Lines("KEYS *").ShouldBe("kept");
        Groups.Net.Replicas.ShouldAllBe(static replica => !replica.Definitions.Current.HasIndexes);
    }
}
