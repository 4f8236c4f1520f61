using System.Text;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Messages;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;

namespace KvStore.Commands.Tests.Routing;

/// <summary>Which plain commands of a follower involve the leader, which is n1.</summary>
public sealed class DefaultLevelTests : IDisposable
{
    private readonly TestGroups _nodes = TestGroups.OfDefaultGroup("n1", "n2", "n3");

    private long Requests => _nodes["n2"].Replica.Leadership.Forwards.Sent;

    public void Dispose() => _nodes.Dispose();

    [Theory]
    [InlineData("PING", 1, 1)]
    [InlineData("CONSISTENCY READ one", 0, 1)]
    [InlineData("CONSISTENCY WRITE one", 0, 0)]
    [InlineData("CONSISTENCY one", 0, 0)]
    [InlineData("CONSISTENCY CONDITIONAL one", 0, 0)]
    [InlineData("CONSISTENCY one CONDITIONAL leader", 0, 0)]
    [InlineData("AUTH cache x", 0, 0)]
    public void A_level_one_that_was_chosen_is_local(string choice, int forRead, int forWrite)
    {
        var client = _nodes.Connect("n2");
        client.Lines("ACL SETUSER cache on nopass ~* +@all consistency=one", choice).ShouldNotContain("ERR");

        client.Lines("GET k").ShouldBe("(nil)");
        Requests.ShouldBe(forRead);
        client.Lines("SET k v").ShouldBe("OK");
        Requests.ShouldBe(forRead + forWrite);
    }

    [Theory]
    [InlineData(LocalCommands.Off, ConsistencyLevel.Leader, ConsistencyLevel.Leader)]
    [InlineData(LocalCommands.Reads, ConsistencyLevel.One, ConsistencyLevel.Leader)]
    [InlineData(LocalCommands.All, ConsistencyLevel.One, ConsistencyLevel.One)]
    public void The_setting_names_the_commands_that_stay_local(
        LocalCommands local, ConsistencyLevel read, ConsistencyLevel write)
    {
        var levels = new ConsistencyLevels(ConsistencyLevel.One, ConsistencyLevel.One, ConsistencyLevel.Leader);

        var preferred = (levels with { Local = local }).Preferred;

        (preferred.Read, preferred.Write).ShouldBe((read, write));
    }

    [Fact]
    public void READONLY_makes_reads_local_but_lowers_no_level()
    {
        _nodes["n2"].Store.ServerInfo.IsClusterMode = true;
        var client = _nodes.Connect("n2");

        client.Lines("READONLY", "GET k").ShouldBe("OK (nil)");
        Requests.ShouldBe(0);
        client.Lines("READWRITE", "GET k");
        Requests.ShouldBe(1);
        client.Lines("READONLY", "CONSISTENCY READ leader", "GET k");
        Requests.ShouldBe(2);
    }

    [Fact]
    public void A_local_delete_asks_the_leader_only_for_a_type_that_it_orders()
    {
        _nodes.Connect("n1").Lines("SET string 1", "HSET hash f 1", "RPUSH list 1");
        _nodes.Tick();
        _nodes.Run(100);
        var client = _nodes.Connect("n2");

        client.Lines("CONSISTENCY one CONDITIONAL leader", "DEL string hash absent").ShouldBe("OK 2");
        Requests.ShouldBe(0);
        client.Lines("DEL list").ShouldBe("1");
        Requests.ShouldBe(1);
    }

    [Fact]
    public void A_replica_of_another_group_hands_such_a_delete_back()
    {
        using var groups = new TestGroups();
        var key = groups.KeyOf("g2");

        // Connections take the replicas in turn.
        for (var turn = 0; turn < 2; turn++)
        {
            groups.Connect("g2-1").Lines($"RPUSH {key} job");
            groups.Run(100);
            groups.Connect("g1-1").Lines("CONSISTENCY one CONDITIONAL leader", $"DEL {key}").ShouldBe("OK 1");
        }

        groups["g2-2"].Replica.Status.LastNumber.ShouldBe(0);
    }

    [Fact]
    public void A_long_MGET_does_not_yield_to_a_write()
    {
        var keys = string.Join(' ', Enumerable.Repeat("k", 20_000));
        var (batch, store) = (new CommandBatch(RequestLimits.Default), _nodes["n1"].Store);
        var session = _nodes.Connect("n1").Session;
        new RequestParser(RequestLimits.Default, StoreCommands.Table)
            .Parse(Encoding.ASCII.GetBytes(TestStore.Encode($"MGET {keys}".Split(' '))), batch);

        store.Dispatcher.Run(batch, session).ShouldBe(BatchStatus.Done);
    }

    [Fact]
    public void An_import_is_checked_by_the_node_that_gets_it()
    {
        _nodes.Connect("n2").Lines("KVDATA IMPORT CHECK").ShouldContain("memory-limit");

        Requests.ShouldBe(0);
    }

    [Fact]
    public void Reads_that_arrive_during_a_barrier_share_the_next_one()
    {
        var readers = Enumerable.Range(0, 10).Select(_ => _nodes.Connect("n2")).ToList();

        readers.ForEach(static reader => reader.Begin("GET k"));

        readers.ShouldAllBe(static reader => reader.AwaitLines() == "(nil)");
        Requests.ShouldBe(2);
    }

    [Fact]
    public void A_read_does_not_use_a_barrier_that_was_sent_before_it_arrived()
    {
        var (early, late, follower) = (_nodes.Connect("n2"), _nodes.Connect("n2"), _nodes["n2"].Replica);
        early.Lines("GET k");
        _nodes.Delays = (to, message) => to == follower && message is LinkSegment or Mutations;
        early.Begin("GET k");
        _nodes.Run(100);
        _nodes.Connect("n1").Lines("SET k new").ShouldBe("OK");

        late.Begin("GET k");
        _nodes.Delays = (to, message) => to == follower && message is Mutations;
        early.AwaitLines().ShouldBe("(nil)");
        _nodes.Delays = static (_, _) => false;

        late.AwaitLines().ShouldBe("new");
    }

    [Fact]
    public void The_leader_moves_to_its_only_client_which_notices_nothing()
    {
        var client = _nodes.Connect("n3");

        for (var count = 1; count <= 500; count++)
        {
            client.Lines("INCR n", $"SET k {count}", "GET k").ShouldBe($"{count} OK {count}");
            if (count % 2 == 0)
                _nodes.Run(100);
        }

        _nodes["n3"].Replica.Leadership.IsLeading.ShouldBeTrue();
    }

    [Fact]
    public void A_leader_that_hands_over_within_a_pipeline_forwards_the_rest()
    {
        _nodes.Connect("n1").Lines("SET a 1", "KVCLUSTER LEADER n2", "SET b 2").ShouldBe("OK OK OK");

        // A forwarded write has a receipt.
        (_nodes["n1"].Replica.Status.LastNumber, _nodes["n2"].Replica.Status.LastNumber).ShouldBe((1, 2));
    }

    [Fact]
    public void Commands_wait_for_the_next_leader_during_a_handover()
    {
        var (client, follower) = (_nodes.Connect("n3"), _nodes["n3"].Replica);
        client.Lines("SET k old");
        _nodes["n1"].Turn(() => _nodes["n1"].Replica.Leadership.MoveTo("n2").ShouldBeNull());
        _nodes.RunUntil(() => follower.Leadership.Followed is null);

        client.Lines("SET k new").ShouldBe("OK");

        follower.Status.LastNumber.ShouldBe(0);
        _nodes.Connect("n1").Lines("GET k").ShouldBe("new");
    }
}
