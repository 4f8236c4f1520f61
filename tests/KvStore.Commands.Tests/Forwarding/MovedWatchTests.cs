using KvStore.Commands.Tests.Routing;

namespace KvStore.Commands.Tests.Forwarding;

/// <summary>The leader changes between WATCH and EXEC, which then fails if a watched key has changed.</summary>
public sealed class MovedWatchTests : IDisposable
{
    private readonly TestGroups _nodes = TestGroups.OfDefaultGroup("n1", "n2", "n3");

    public static TheoryData<string> Nodes => ["n1", "n2", "n3"];

    public void Dispose() => _nodes.Dispose();

    [Theory]
    [MemberData(nameof(Nodes))]
    public void A_write_of_another_key_does_not_fail_it(string node) =>
        Transact(node, "SET other 1").ShouldBe("+OK +QUEUED *1 :1");

    [Theory]
    [InlineData("n1", "SET text old")]
    [InlineData("n2", "SET text old")]
    [InlineData("n3", "SET text old")]
    [InlineData("n1", "DEL text")]
    [InlineData("n2", "EXPIRE text 100")]
    [InlineData("n3", "HSET hash a 0")]
    [InlineData("n1", "HDEL hash b")]
    [InlineData("n2", "HEXPIRE hash 100 FIELDS 1 a")]
    [InlineData("n3", "SET absent 1")]
    [InlineData("n1", "FLUSHALL")]
    public void A_change_under_the_new_leader_fails_it(string node, string change) =>
        Transact(node, change).ShouldBe("+OK +QUEUED *-1");

    [Theory]
    [InlineData("SET absent 1", "DEL absent")]
    [InlineData("HSET hash c 0", "HDEL hash c")]
    public void A_change_fails_it_after_its_tombstone_is_collected(string create, string remove)
    {
        var client = _nodes.Connect("n3");
        client.Resp("HSET hash a 0 b 0", "WATCH hash absent");
        _nodes["n1"].Turn(() => _nodes["n1"].Replica.Leadership.MoveTo("n2"));
        _nodes.RunUntil(() => _nodes["n2"].Replica.Leadership.IsLeading);
        _nodes.Connect("n2").Resp(create, remove).ShouldEndWith(":1");
        _nodes.RunUntil(() => _nodes["n2"].Replica.Data.Tombstones == 0);

        client.Resp("MULTI", "INCR n", "EXEC").ShouldBe("+OK +QUEUED *-1");
    }

    private string Transact(string node, string change)
    {
        var client = _nodes.Connect(node);
        client.Resp("SET text old", "HSET hash a 0 b 0", "WATCH text hash absent");
        _nodes["n1"].Turn(() => _nodes["n1"].Replica.Leadership.MoveTo("n2"));
        _nodes.RunUntil(() => _nodes["n2"].Replica.Leadership.IsLeading);
        _nodes.Connect("n2").Resp(change).ShouldNotStartWith("-");
        return client.Resp("MULTI", "INCR n", "EXEC");
    }
}
