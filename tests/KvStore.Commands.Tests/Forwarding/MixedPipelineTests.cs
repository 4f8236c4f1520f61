using KvStore.Commands.Tests.Routing;
using KvStore.Commands.Views;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Forwarding;

/// <summary>Pipelines of a follower's client in which commands without keys stand between the writes.</summary>
public sealed class MixedPipelineTests : IDisposable
{
    private const int Units = 20;

    private readonly TestGroups _nodes = TestGroups.OfDefaultGroup(
        ["n1", "n2", "n3"], settings: null, static () => new TestScripts());

    private readonly TestClient _client;

    public MixedPipelineTests() => _client = _nodes.Connect("n3");

    private long Requests => _nodes["n3"].Replica.Leadership.Forwards.Sent;

    public void Dispose() => _nodes.Dispose();

    [Theory]
    [InlineData("INCR n|PING")]
    [InlineData("INCR n|ECHO a|GET n")]
    [InlineData("INCR n|PUBLISH c m")]
    [InlineData("DEL n|PUBLISH c m")]
    [InlineData("INCR n|SELECT 1|INCR n|INCR n|SELECT 0")]
    [InlineData("MULTI|INCR n|PUBLISH c m|EXEC")]
    public void They_take_one_request_and_give_the_replies_of_a_single_node(string unit)
    {
        using var single = TestGroups.OfDefaultGroup("alone");
        string[] commands = [.. Enumerable.Repeat(unit.Split('|'), Units).SelectMany(static one => one), "GET n"];

        _client.Resp(commands).ShouldBe(single.Connect("alone").Resp(commands));

        Requests.ShouldBe(1);
    }

    [Fact]
    public void A_refused_SELECT_leaves_the_later_writes_in_the_old_database()
    {
        _client.Lines("INCR n", "SELECT 16", "INCR n", "SELECT x", "INCR n").ShouldMatch("^1 ERR .* 2 ERR .* 3$");
        _client.Lines("GET n").ShouldBe("3");
    }

    [Fact]
    public void A_SELECT_applies_although_its_request_has_failed()
    {
        _client.Lines("SET before 1");
        _nodes.Net.Loses = static (_, _, message) => message is LinkSegment;

        _client.Lines("INCR n", "SELECT 1", "INCR n").ShouldMatch("^ERR TIMEOUT .* OK ERR TIMEOUT ");

        _client.Session.Database.ShouldBe(1);
    }

    [Fact]
    public void Each_write_runs_once_in_its_database_across_a_failover()
    {
        _client.Lines("SET before 1");
        _nodes.Delays = (to, message) => message is LinkSegment && to == _nodes["n3"].Replica;
        _client.Begin("INCR n", "SELECT 1", "INCR n", "INCR n");
        _nodes.RunUntil(() => _nodes["n2"].Replica.Data.Count == 3);
        _nodes.Net.Crash(_nodes["n1"].Replica);
        _nodes.Net.UnderWay.Clear();
        _nodes.Delays = static (_, _) => false;

        _client.AwaitLines().ShouldBe("1 OK 1 2");

        _client.Lines("GET n", "SELECT 0", "GET n").ShouldBe("2 OK 1");
    }

    [Theory]
    [InlineData("MULTI|INCR n|PUBLISH c second|EXEC")]
    [InlineData("EVAL \"INCR $1\" 1 n")]
    public void A_command_that_may_publish_does_not_overtake_a_message(string later)
    {
        _client.Lines(["INCR n", "PUBLISH c first", .. later.Split('|')]);
        Requests.ShouldBe(2);
    }

    [Fact]
    public void A_keyspace_event_does_not_overtake_a_message()
    {
        _nodes["n3"].Store.Notifier.Events = new(KeyspaceEventClasses.ByKey | KeyspaceEventClasses.Strings);
        _client.Lines("INCR n", "PUBLISH c m", "INCR n").ShouldBe("1 0 2");
        Requests.ShouldBe(2);
    }
}
