using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Forwarding;

/// <summary>
/// At protocol 20, a follower applies its leader's writes beyond a gap, and with <c>wait-for-copy</c> off a request has
/// no receipt.
/// </summary>
public sealed class Protocol20ForwardingTests : IDisposable
{
    private readonly TestNodes _nodes = new(new() { NewestProtocol = ProtocolVersion.Oldest });

    private TestStore Leader => _nodes.Leader;

    private TestStore Follower => _nodes.Follower;

    public void Dispose() => _nodes.Dispose();

    [Fact]
    public void A_read_at_level_leader_does_not_see_a_write_without_the_one_before_it()
    {
        var cluster = _nodes.Cluster;
        _nodes.Lines(Follower, "CONSISTENCY READ leader");
        cluster.Turn(Follower.Replica, _ => Follower.Send("MGET a b\n"));
        _nodes.Exchange();
        Leader.Replica.Leadership.Forwards.Run.ShouldBe(0, "it is only a barrier");
        cluster.Loses = static (_, _, m) => m is Mutations { First: 1 };
        _nodes.Lines(Leader, "SET a 1");
        _nodes.Lines(Leader, "SET b 1");
        cluster.DeliverFirst<Mutations>(Follower.Replica);
        cluster.Loses = static (_, _, _) => false;

        cluster.Turn(Follower.Replica, _ => Follower.Resume().ShouldBeEmpty());
        _nodes.Send(Follower, "").ShouldBe("1\n1\n\n");
    }

    [Fact]
    public void Commands_in_flight_when_the_leader_dies_get_an_error_each_and_the_next_one_runs()
    {
        _nodes.Cluster.TurnCopiesOff();
        _nodes.Lines(_nodes.Other, "INCR linked");
        _nodes.Cluster.Crash(Leader.Replica);

        // The name ends the first request.
        var replies = _nodes.Send(_nodes.Other, "INCR a\nGETEX a\nSETNX c 1\nINCR b\nCLIENT SETNAME c\nINCR a\n")
            .Split('\n');
        replies[..4].ShouldAllBe(static r => r.StartsWith("ERR TIMEOUT ") && r.EndsWith("may have been applied"));
        replies[4..].ShouldBe(["OK", "1", ""]);
    }

    [Fact]
    public void A_transaction_that_only_publishes_is_not_sent_again()
    {
        _nodes.Cluster.TurnCopiesOff();
        _nodes.Lines(_nodes.Other, "WATCH k");
        _nodes.Cluster.Crash(Leader.Replica);

        _nodes.Lines(_nodes.Other, "MULTI", "PUBLISH c m", "EXEC").ShouldStartWith("OK QUEUED ERR TIMEOUT");
    }
}
