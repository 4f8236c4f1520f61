using KvStore.Commands.Tests.Differential;
using KvStore.Commands.Tests.Routing;

namespace KvStore.Commands.Tests.Server;

/// <summary>The replies and counts of redis-server 7.4.7.</summary>
public sealed class Redis74Tests
{
    [Fact]
    public void XSETID_does_not_let_a_deleted_id_be_used_again()
    {
        using var store = new TestStore();
        store.Send("XADD s 1 f v\nXADD s 5 f v\nXDEL s 5\n");

        store.Send("XSETID s 4\nXSETID s 4 MAXDELETEDID 3\nXSETID s 5\n").ShouldBe(
            string.Concat(Enumerable.Repeat(
                "ERR The ID specified in XSETID is smaller than current max_deleted_entry_id\n", 2)) + "OK\n");
    }

    [Theory]
    [InlineData("FIELDS 2 a", "The `numfields` parameter must match the number of arguments")]
    [InlineData("FIELDS 1 a b", "The `numfields` parameter must match the number of arguments")]
    [InlineData("NX FIELDS 1", "The `numfields` parameter must match the number of arguments")]
    [InlineData("FIELDS 99999999999 a", "The `numfields` parameter must match the number of arguments")]
    [InlineData("NX FIELDS x", "Parameter `numFields` should be greater than 0")]
    [InlineData("FIELDS 0 a", "Parameter `numFields` should be greater than 0")]
    [InlineData("NX XX FIELDS 1 a", "Mandatory argument FIELDS is missing or not at the right position")]
    [InlineData("a b FIELDS", "Mandatory argument FIELDS is missing or not at the right position")]
    public void HEXPIRE_names_the_mistake(string arguments, string error)
    {
        using var store = new TestStore();

        store.Send($"HEXPIRE h 10 {arguments}\n").ShouldBe($"ERR {error}\n");
    }

    [Fact]
    public void A_small_hash_with_an_expiring_field_is_a_listpackex()
    {
        using var store = new TestStore();
        const string expire = "OBJECT ENCODING h\nHEXPIRE h 10 FIELDS 1 a\nOBJECT ENCODING h\n";

        store.Send($"HSET h a 1\n{expire}").ShouldBe("1\nlistpack\n1\n\nlistpackex\n");
        store.Send($"HSET h b {new string('v', 65)}\nOBJECT ENCODING h\n").ShouldBe("1\nhashtable\n");
    }

    [Fact]
    public void TTL_TYPE_and_EXISTS_are_no_use_of_a_key_at_a_follower()
    {
        using var nodes = TestGroups.OfDefaultGroup("n1", "n2", "n3");
        nodes.Run(10_000);
        var client = nodes.Connect("n3");
        client.Lines("CONSISTENCY leader", "SET k v");
        nodes.Run(5_000);

        client.Lines("TTL k", "TYPE k", "EXISTS k", "OBJECT IDLETIME k").ShouldMatch("^-1 string 1 [4-6]$");
        client.Lines("GET k", "OBJECT IDLETIME k").ShouldBe("v 0");
    }

    [Fact]
    public void A_refused_call_of_a_script_is_rejected_and_each_error_counts_once()
    {
        using var lua = new Interpreters();
        using var store = new TestStore(scripts: lua.Create());
        foreach (var call in (string[])["call('get')", "call('nope')", "pcall('multi') and 1", "call('lpop','a','x')"])
            store.Resp("EVAL", "return redis." + call, "0");
        store.Resp("EVAL_RO", "return redis.call('set','a',1)", "0");
        store.Resp("EVAL", "return redis.pcall('lpop','a','x')", "0");
        store.Resp("EVAL", "error('own')", "0");

        var info = store.Resp("INFO", "commandstats", "errorstats");

        foreach (var name in (string[])["get", "multi", "set"])
            info.ShouldMatch($"cmdstat_{name}:calls=0,.*rejected_calls=1,failed_calls=0");
        info.ShouldMatch("cmdstat_lpop:calls=2,.*rejected_calls=0,failed_calls=2");
        info.ShouldMatch("cmdstat_eval:calls=6,.*rejected_calls=0,failed_calls=5");
        info.ShouldContain("errorstat_ERR:count=7\r");
    }

    [Fact]
    public void A_command_that_is_unblocked_with_an_error_has_failed()
    {
        using var store = new TestStore();
        store.ServerInfo.Sessions.Add(store.Session);
        store.Send("BLPOP q 0\n");
        store.SendAs(TestStore.Connect(9), $"CLIENT UNBLOCK {store.Session.Id} ERROR\n");

        store.Resume().ShouldContain("UNBLOCKED");

        store.Send("INFO commandstats\n").ShouldMatch("cmdstat_blpop:calls=1,.*rejected_calls=0,failed_calls=1");
    }
}
