using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Commands.Tests.Routing;

public sealed class RoutingTests : IDisposable
{
    private readonly TestGroups _groups = new();
    private readonly TestClient _client;
    private readonly string _near;
    private readonly string _far;

    public RoutingTests() => (_client, _near, _far) = (_groups.Connect("g1-2"), _groups.KeyOf("g1"), _groups.KeyOf("g2"));

    public void Dispose() => _groups.Dispose();

    [Fact]
    public void A_key_is_stored_only_in_its_group_and_read_through_any_gateway()
    {
        _client.Lines($"SET {_near} a", $"SET {_far} b", $"GET {_far}").ShouldBe("OK OK b");
        _groups.Run(200);
        _groups.Hosts.Select(host => ReplicaCluster.Get(host.Replica, _far)).ShouldBe([null, null, "b", "b"]);
        _groups.Connect("g2-2").Resp($"GET {_near}", $"GET {_far}").ShouldBe("$1 a $1 b");
    }

    [Fact]
    public void A_pipeline_costs_one_request_and_keeps_the_order_of_its_replies()
    {
        var requests = 0;
        _groups.Net.Loses = (_, _, message) =>
        {
            requests += message is LinkSegment { Address.IsFromGateway: true, Number: > 0 } ? 1 : 0;
            return false;
        };
        _client.Lines($"INCR {_far}", $"INCRBY {_near} 10", $"INCR {_far}", $"INCR {_near}", $"GET {_far}")
            .ShouldBe("1 10 2 11 2");
        requests.ShouldBe(1);
    }

    [Fact]
    public void The_database_the_protocol_and_the_level_travel_with_a_command()
    {
        _client.Lines("SELECT 3", $"HSET {_far} f v", "SELECT 0", $"EXISTS {_far}").ShouldBe("OK 1 OK 0");
        _client.Resp("HELLO 3", "SELECT 3");
        _client.Resp($"HGETALL {_far}").ShouldBe("%1 $1 f $1 v");
        _client.Lines("SELECT 4", "CONSISTENCY quorum", $"SET {_far} 1", $"INCR {_far}")
            .ShouldStartWith("OK OK OK ERR 'incr' is not supported at this consistency level");
        _client.Lines("CONSISTENCY linearizable", $"INCR {_far}", $"INCR {_near}", $"GET {_far}").ShouldBe("OK 2 1 2");
    }

    [Fact]
    public void A_command_that_the_user_may_not_run_is_not_sent_ahead()
    {
        _client.Lines("ACL SETUSER reader on nopass ~* +get +eval", "AUTH reader x").ShouldBe("OK OK");
        _client.Lines($"GET {_far}", $"SET {_far} 1", $"GET {_far}").ShouldMatch(@"^\(nil\) ERR NOPERM .* \(nil\)$");
        _client.Lines($"EVAL \"SET $1 1\" 1 {_far}").ShouldContain("can't run this command");
    }

    [Fact]
    public void Keys_that_are_used_together_need_one_slot()
    {
        _client.Lines($"RENAME {_near} {_far}").ShouldMatch("^ERR CROSSSLOT .*hash tag");
        _client.Lines($"MSETNX {string.Join(" 1 ", _groups.KeysOf("g1", 2))} 1").ShouldStartWith("ERR CROSSSLOT");
        _client.Lines($"SET {_far} 1", $"RENAME {_far} {{{_far}}}new", $"GET {{{_far}}}new").ShouldBe("OK OK 1");
        _client.Lines("SWAPDB 0 1").ShouldBe("ERR SWAPDB is not supported while the keys are on several groups");
    }

    [Fact]
    public void A_script_may_use_only_the_slot_of_its_keys()
    {
        _client.Lines($"EVAL \"INCR {{{_far}}}n\" 1 {_far}").ShouldBe(":1");
        _client.Lines($"EVAL \"GET {_near}\" 1 {_far}").ShouldStartWith("-CROSSSLOT");
        _client.Lines($"EVAL \"GET {_near}\" 0").ShouldStartWith("-CROSSSLOT");
        _client.Lines($"EVAL DBSIZE 1 {_near}").ShouldStartWith("-CROSSSLOT");
        _client.Lines($"EVAL PING 2 {_near} {_far}").ShouldStartWith("ERR CROSSSLOT");
    }

    [Fact]
    public void The_patterns_of_SORT_must_stay_in_the_slot_of_its_key()
    {
        _client.Lines($"RPUSH {_far} 1", $"SET {{{_far}}}1 one", $"SORT {_far} GET {{{_far}}}*").ShouldBe("1 OK one");
        _client.Lines($"SORT {_far} BY w*").ShouldStartWith("ERR CROSSSLOT");
    }

    [Fact]
    public void An_import_goes_to_the_group_of_its_storage_key()
    {
        _client.Lines($"KVDATA IMPORT {_far} v 0", $"GET {_far}").ShouldBe("OK v");
    }

    [Fact]
    public void A_group_without_slots_forwards_everything_without_restrictions()
    {
        _groups.Rebalance("g1");
        _client.Lines($"SET {_near} 1", $"RENAME {_near} {_far}", $"EVAL \"INCR {_far}\" 0", "SWAPDB 0 1", "DBSIZE")
            .ShouldBe("OK OK :2 OK 0");
        _client.Lines("SELECT 1", "MULTI", "DBSIZE", $"SET {_near} 1", "EXEC").ShouldBe("OK OK QUEUED QUEUED 1 OK");
    }

    [Fact]
    public void Replies_larger_than_a_guest_may_buffer_all_arrive()
    {
        _client.Lines($"SETRANGE {_far} 599999 x").ShouldBe("600000");
        var replies = _client.Resp([.. Enumerable.Repeat($"GET {_far}", 5), $"APPEND {_far} y"]);
        replies.Split("$600000 ").Length.ShouldBe(6);
        replies.ShouldEndWith("x :600001");
    }

    [Fact]
    public void Commands_on_many_keys_are_split_and_joined()
    {
        _client.Lines($"MSET {_far} b {_near} a", $"MGET {_far} none {_near} {_far}").ShouldBe("OK b (nil) a b");
        _client.Resp($"MGET {_near} {_far}", $"EXISTS {_near} {_far} {_far} none").ShouldBe("*2 $1 a $1 b :3");
        _client.Lines($"TOUCH {_near} {_far}", $"UNLINK {_near} {_far} none", $"DEL {_near} {_far}").ShouldBe("2 2 0");
        _client.Lines($"MSET {_near} 1 {_far}").ShouldStartWith("ERR wrong number of arguments");
    }

    [Fact]
    public void Commands_on_the_database_cover_all_groups()
    {
        _client.Lines("RANDOMKEY", $"SET {_far} 1", "RANDOMKEY").ShouldBe($"(nil) OK {_far}");
        _client.Lines($"SET {_near} 1", "DBSIZE", "KEYS *").ShouldBe($"OK 2 {_near} {_far}");
        _client.Lines("FLUSHDB", "DBSIZE", $"MSET {_near} 1 {_far} 1", "FLUSHALL", "DBSIZE").ShouldBe("OK 0 OK OK 0");
        _client.Lines("FLUSHALL never").ShouldStartWith("ERR syntax error");
    }

    [Fact]
    public void A_transaction_runs_in_the_group_of_its_slot()
    {
        _client.Resp("MULTI", $"INCR {_far}", "CLIENT SETNAME me", $"LPUSH {_far} x", "SELECT 2", $"GET {_far}", "EXEC")
            .ShouldMatch(@"\*5 :1 \+OK -WRONGTYPE .* \+OK \$-1$");
        (_client.Session.Name, _client.Session.Database).ShouldBe(("me", 2));
        _client.Lines("MULTI", $"SET {_near} 1", $"SET {_far} 1", "EXEC").ShouldContain("because of: CROSSSLOT");
        _client.Lines($"EXISTS {_near} {_far}").ShouldBe("0");
    }

    [Fact]
    public void A_write_through_another_gateway_breaks_a_watch_in_another_group()
    {
        string[] transaction = ["MULTI", $"INCR {_far}", "EXEC"];
        _client.Lines([$"WATCH {_far}", .. transaction]).ShouldBe("OK OK QUEUED 1");
        _client.Lines($"WATCH {_far}");
        _groups.Connect("g1-1").Lines($"INCR {_far}");
        _client.Lines(transaction).ShouldBe("OK QUEUED (nil)");
        _client.Lines($"WATCH {_far}", "UNWATCH");
        _groups.Connect("g1-1").Lines($"INCR {_far}");
        _client.Lines(transaction).ShouldBe("OK QUEUED 4");
    }

    [Fact]
    public void A_blocking_command_is_served_or_times_out_in_another_group()
    {
        _client.Lines($"BLPOP {_far} 0.5").ShouldBe("(nil)");
        _client.Begin($"BLPOP {_far} 0", "PING");
        _groups.Run(15_000);
        _groups.Connect("g1-1").Lines($"RPUSH {_far} job");
        _client.AwaitLines().ShouldBe($"{_far} job  PONG");
    }

    [Fact]
    public void A_blocking_command_in_another_group_ends_with_UNBLOCK_or_a_disconnect()
    {
        var other = _groups.Connect("g1-2");
        _client.Begin($"BLPOP {_far} 0");
        _groups.Run(200);
        other.Lines($"CLIENT UNBLOCK {_client.Session.Id} ERROR").ShouldBe("1");
        _client.AwaitLines().ShouldContain("UNBLOCKED");
        _client.Begin($"BLPOP {_far} 0");
        _groups.Run(200);
        _client.Close();
        other.Lines($"RPUSH {_far} job", $"LLEN {_far}").ShouldBe("1 1");
    }
}
