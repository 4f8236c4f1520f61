using KvStore.Commands.Tests.Routing;

namespace KvStore.Commands.Tests.Users;

/// <summary>Which calls are refused, and what ACL LOG says of them. The expected values are Redis 8.8's.</summary>
public sealed class RefusalTests
{
    [Theory]
    [InlineData("BITFIELD k GET u4 0", "RO access")]
    [InlineData("BITFIELD k overflow SAT get u4 0 GET u4 4", "RO access")]
    [InlineData("BITFIELD k", "RO access")]
    [InlineData("BITFIELD k GET u4", "RW access update")]
    [InlineData("BITFIELD k GET u4 0 SET u4 0 1", "RW access update")]
    [InlineData("BITFIELD k INCRBY u4 0 1 GET u4 0", "RW access update")]
    [InlineData("GEORADIUS k 1 1 1 m", "RO access")]
    [InlineData("SET k v", "OW update")]
    [InlineData("SET k v IFEQ old", "RW update")]
    [InlineData("SET k v IFEQ old GET", "RW access update")]
    [InlineData("DELEX k", "RM delete")]
    [InlineData("DELEX k IFNE old", "RW delete")]
    public void The_options_of_a_call_decide_which_permission_it_needs(string call, string flags)
    {
        using var store = new TestStore();
        store.Send("ACL SETUSER reader +@all %R~*\nACL SETUSER writer +@all %W~*\n");

        store.Send($"COMMAND GETKEYSANDFLAGS {call}\n").TrimEnd().Replace('\n', ' ').ShouldBe($"k {flags}");
        (store.Send($"ACL DRYRUN reader {call}\n") == "OK\n").ShouldBe(flags == "RO access");
        (store.Send($"ACL DRYRUN writer {call}\n") == "OK\n").ShouldBe(!flags.Contains("access"));
    }

    [Theory]
    [InlineData("(+mget ~a) (+mget ~a ~b) (+mget ~c)", "MGET a b c", "c")]
    [InlineData("+mget ~a ~b (+mget ~a)", "MGET a b c", "c")]
    [InlineData("(+subscribe &b) (+subscribe &a)", "SUBSCRIBE a b", "b")]
    public void The_log_names_what_was_refused_by_the_selector_that_got_furthest(
        string rules, string call, string name)
    {
        using var store = new TestStore();
        store.Send($"ACL SETUSER u on nopass +acl {rules}\nAUTH u any\n").ShouldBe("OK\nOK\n");

        store.Send($"{call}\nACL LOG\n").ShouldContain($"object\n{name}\n");
    }

    [Theory]
    [InlineData("g1-1", "leader")]
    [InlineData("g1-2", "leader")]
    [InlineData("g1-1", "linearizable")]
    [InlineData("g1-2", "linearizable")]
    public void A_refusal_at_EXEC_is_logged_once_on_the_node_of_its_client(string node, string level)
    {
        using var groups = new TestGroups(groups: 1, replicas: 3);
        var (admin, client) = (groups.Connect(node), groups.Connect(node));
        admin.Lines("ACL SETUSER u on nopass +@all ~*");
        groups.Run(500);
        client.Lines("AUTH u any", $"CONSISTENCY {level}", "MULTI", "INCR n", "SET k v");
        admin.Lines("ACL SETUSER u -incr");
        groups.Run(500);

        client.Lines("EXEC").ShouldContain("NOPERM");

        admin.Lines("ACL LOG").ShouldMatch("^count 1 reason command context multi object incr username u .* cmd=exec ");
    }
}
