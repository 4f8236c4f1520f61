using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Commands.Tests.Routing;

public sealed class RoutingTests : RoutingSpec
{
    [Fact]
    public void JSON_MGET_takes_its_path_to_every_group()
    {
        Client.Lines($"JSON.SET {Far} $ [1]", $"JSON.SET {Near} $ [2]").ShouldBe("OK OK");
        Client.Resp($"JSON.MGET {Far} none {Near} [0]").ShouldBe("*3 $1 1 $-1 $1 2");
        Client.Resp($"JSON.MGET {Far} {Near} [").ShouldContain("position");
        Client.Resp($"JSON.MSET {Far} $ 1 {Near} $ 2").ShouldStartWith("-CROSSSLOT");
    }

    [Fact]
    public void A_key_is_stored_only_in_its_group_and_read_through_any_gateway()
    {
        Client.Lines($"SET {Near} a", $"SET {Far} b", $"GET {Far}").ShouldBe("OK OK b");
        Groups.Run(200);
        Groups.Hosts.Select(host => ReplicaCluster.Get(host.Replica, Far)).ShouldBe([null, null, "b", "b"]);
        Groups.Connect("g2-2").Resp($"GET {Near}", $"GET {Far}").ShouldBe("$1 a $1 b");
    }

    [Fact]
    public void A_pipeline_costs_one_request_for_each_group_and_keeps_the_order_of_its_replies()
    {
        var requests = 0;
        Groups.Net.Loses = (_, _, message) =>
        {
            requests += message is LinkSegment { Address.IsFromCaller: true, Number: > 0 } ? 1 : 0;
            return false;
        };
        Client.Lines($"INCR {Far}", $"INCRBY {Near} 10", $"INCR {Far}", $"INCR {Near}", $"GET {Far}")
            .ShouldBe("1 10 2 11 2");
        requests.ShouldBe(2);
    }

    [Fact]
    public void A_command_for_the_leader_of_another_group_reaches_it_in_one_hop()
    {
        HashSet<(IncarnationId From, IncarnationId To)> links = [];
        Groups.Net.Loses = (from, to, message) =>
        {
            if (message is LinkSegment { Address.IsFromCaller: true })
                links.Add((from, to));
            return false;
        };
        Client.Lines($"RPUSH {Far} job", $"BLPOP {Far} 0").ShouldBe($"1 {Far} job");
        links.ShouldBe([(Groups["g1-2"].Replica.Incarnation, Groups["g2-1"].Replica.Incarnation)]);
    }

    [Fact]
    public void The_deletion_of_a_collection_goes_on_to_the_leader_of_its_group()
    {
        for (var run = 1; run <= 2; run++)
        {
            Client.Lines($"SADD {Far} m", $"SADD {Near} m");
            Groups.Connect("g1-2").Lines($"DEL {Far}", $"DEL {Near} {Far}").ShouldBe("1 1");
        }

        Groups.Hosts.Select(static host => host.Replica.Status.LastNumber > 0).ShouldBe([true, false, true, false]);
    }

    [Fact]
    public void The_database_the_protocol_and_the_level_travel_with_a_command()
    {
        Client.Lines("SELECT 3", $"HSET {Far} f v", "SELECT 0", $"EXISTS {Far}").ShouldBe("OK 1 OK 0");
        Client.Resp("HELLO 3", "SELECT 3");
        Client.Resp($"HGETALL {Far}").ShouldBe("%1 $1 f $1 v");
        Client.Lines("SELECT 4", "CONSISTENCY quorum", $"SET {Far} 1", $"INCR {Far}").ShouldBe("OK OK OK 2");
        Client.Lines("CONSISTENCY linearizable", $"INCR {Far}", $"INCR {Near}", $"GET {Far}").ShouldBe("OK 3 1 3");
    }

    [Fact]
    public void A_command_that_the_user_may_not_run_is_not_sent_ahead()
    {
        Client.Lines("ACL SETUSER reader on nopass ~* +get +eval", "AUTH reader x").ShouldBe("OK OK");
        Client.Lines($"GET {Far}", $"SET {Far} 1", $"GET {Far}").ShouldMatch(@"^\(nil\) ERR NOPERM .* \(nil\)$");
        Client.Lines($"EVAL \"SET $1 1\" 1 {Far}").ShouldContain("no permissions to run the 'set' command");
    }

    [Fact]
    public void Keys_that_are_used_together_need_one_slot()
    {
        Client.Lines($"RENAME {Near} {Far}").ShouldMatch("^ERR CROSSSLOT .*hash tag");
        Client.Lines($"MSETNX {string.Join(" 1 ", Groups.KeysOf("g1", 2))} 1").ShouldStartWith("ERR CROSSSLOT");
        Client.Lines($"SET {Far} 1", $"RENAME {Far} {{{Far}}}new", $"GET {{{Far}}}new").ShouldBe("OK OK 1");
        Client.Lines("SWAPDB 0 1").ShouldBe("ERR SWAPDB is not supported while the keys are on several groups");
    }

    [Fact]
    public void A_script_may_use_only_the_slot_of_its_keys()
    {
        Client.Lines($"EVAL \"INCR {{{Far}}}n\" 1 {Far}").ShouldBe(":1");
        Client.Lines($"EVAL \"GET {Near}\" 1 {Far}").ShouldStartWith("-CROSSSLOT");
        Client.Lines($"EVAL \"GET {Near}\" 0").ShouldStartWith("-CROSSSLOT");
        Client.Lines($"EVAL DBSIZE 1 {Near}").ShouldStartWith("-CROSSSLOT");
        Client.Lines($"EVAL PING 2 {Near} {Far}").ShouldStartWith("ERR CROSSSLOT");
    }

    [Fact]
    public void The_patterns_of_SORT_must_stay_in_the_slot_of_its_key()
    {
        Client.Lines($"RPUSH {Far} 1", $"SET {{{Far}}}1 one", $"SORT {Far} GET {{{Far}}}*").ShouldBe("1 OK one");
        Client.Lines($"SORT {Far} BY w*").ShouldStartWith("ERR CROSSSLOT");
    }

    [Fact]
    public void An_import_goes_to_the_group_of_its_storage_key()
    {
        Client.Lines($"KVDATA IMPORT {Far} v 0", $"GET {Far}").ShouldBe("OK v");
    }

    [Fact]
    public void A_group_without_slots_forwards_everything_without_restrictions()
    {
        Groups.Rebalance("g1");
        Client.Lines($"SET {Near} 1", $"RENAME {Near} {Far}", $"EVAL \"INCR {Far}\" 0", "SWAPDB 0 1", "DBSIZE")
            .ShouldBe("OK OK :2 OK 0");
        Client.Lines("SELECT 1", "MULTI", "DBSIZE", $"SET {Near} 1", "EXEC").ShouldBe("OK OK QUEUED QUEUED 1 OK");
    }

    [Fact]
    public void Replies_larger_than_a_remote_session_may_buffer_all_arrive()
    {
        Client.Lines($"SETRANGE {Far} 599999 x").ShouldBe("600000");
        var replies = Client.Resp([.. Enumerable.Repeat($"GET {Far}", 5), $"APPEND {Far} y"]);
        replies.Split("$600000 ").Length.ShouldBe(6);
        replies.ShouldEndWith("x :600001");
    }

    [Fact]
    public void Commands_on_many_keys_are_split_and_joined()
    {
        Client.Lines($"MSET {Far} b {Near} a", $"MGET {Far} none {Near} {Far}").ShouldBe("OK b (nil) a b");
        Client.Resp($"MGET {Near} {Far}", $"EXISTS {Near} {Far} {Far} none").ShouldBe("*2 $1 a $1 b :3");
        Client.Lines($"TOUCH {Near} {Far}", $"UNLINK {Near} {Far} none", $"DEL {Near} {Far}").ShouldBe("2 2 0");
        Client.Lines($"MSET {Near} 1 {Far}").ShouldStartWith("ERR wrong number of arguments");
    }

    [Fact]
    public void Commands_on_the_database_cover_all_groups()
    {
        Client.Lines("RANDOMKEY", $"SET {Far} 1", "RANDOMKEY").ShouldBe($"(nil) OK {Far}");
        Client.Lines($"SET {Near} 1", "DBSIZE", "KEYS *").ShouldBe($"OK 2 {Near} {Far}");
        Client.Lines("FLUSHDB", "DBSIZE", $"MSET {Near} 1 {Far} 1", "FLUSHALL", "DBSIZE").ShouldBe("OK 0 OK OK 0");
        Client.Lines("FLUSHALL never").ShouldStartWith("ERR syntax error");
    }

    [Fact]
    public void A_transaction_runs_in_the_group_of_its_slot()
    {
        Client.Resp("MULTI", $"INCR {Far}", "CLIENT SETNAME me", $"LPUSH {Far} x", "SELECT 2", $"GET {Far}", "EXEC")
            .ShouldMatch(@"\*5 :1 \+OK -WRONGTYPE .* \+OK \$-1$");
        (Client.Session.Name, Client.Session.Database).ShouldBe(("me", 2));
        Client.Lines("MULTI", $"SET {Near} 1", $"SET {Far} 1", "EXEC").ShouldContain("because of: CROSSSLOT");
        Client.Lines($"EXISTS {Near} {Far}", "MULTI", $"WATCH {Far}").ShouldStartWith("0 OK ERR WATCH inside MULTI");
    }

    [Fact]
    public void A_write_through_another_gateway_breaks_a_watch_in_another_group()
    {
        string[] transaction = ["MULTI", $"INCR {Far}", "EXEC"];
        Client.Lines([$"WATCH {Far}", .. transaction]).ShouldBe("OK OK QUEUED 1");
        Client.Lines($"WATCH {Far}");
        Groups.Connect("g1-1").Lines($"INCR {Far}");
        Client.Lines(transaction).ShouldBe("OK QUEUED (nil)");
        Client.Lines($"WATCH {Far}", "UNWATCH");
        Groups.Connect("g1-1").Lines($"INCR {Far}");
        Client.Lines(transaction).ShouldBe("OK QUEUED 4");
    }

    [Fact]
    public void A_blocking_command_is_served_or_times_out_in_another_group()
    {
        Client.Lines($"BLPOP {Far} 0.5").ShouldBe("(nil)");
        Client.Begin($"BLPOP {Far} 0", "PING");
        Groups.Run(15_000);
        Groups.Connect("g1-1").Lines($"RPUSH {Far} job");
        Client.AwaitLines().ShouldBe($"{Far} job  PONG");
    }

    [Fact]
    public void A_blocking_command_in_another_group_ends_with_UNBLOCK_or_a_disconnect()
    {
        var other = Groups.Connect("g1-2");
        Client.Begin($"BLPOP {Far} 0");
        Groups.Run(200);
        other.Lines($"CLIENT UNBLOCK {Client.Session.Id} ERROR").ShouldBe("1");
        Client.AwaitLines().ShouldContain("UNBLOCKED");
        Client.Begin($"BLPOP {Far} 0");
        Groups.Run(200);
        Client.Close();
        other.Lines($"RPUSH {Far} job", $"LLEN {Far}").ShouldBe("1 1");
    }
}
