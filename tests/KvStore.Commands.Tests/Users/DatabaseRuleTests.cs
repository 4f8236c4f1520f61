using KvStore.Commands.Tests.Routing;

namespace KvStore.Commands.Tests.Users;

/// <summary>Rules on first arguments and on databases. The replies are those of Redis 8.8 and Valkey 9.1.</summary>
public sealed class DatabaseRuleTests : IDisposable
{
    private const string Denied = "NOPERM No permissions to access database";

    private readonly TestGroups _nodes = TestGroups.OfDefaultGroup("n1");
    private readonly TestClient _admin;

    public DatabaseRuleTests() => _admin = _nodes.Connect("n1");

    public void Dispose() => _nodes.Dispose();

    [Fact]
    public void A_database_that_was_selected_before_the_login_is_denied()
    {
        _admin.Lines("ACL SETUSER blog on nopass ~* +@all -select +select|5", "SELECT 7", "AUTH blog x");

        _admin.Lines("SET k v").ShouldContain(Denied);
    }

    [Fact]
    public void A_command_on_several_groups_is_refused_whole_if_a_rule_denies_a_part()
    {
        using var groups = new TestGroups();
        var (client, near, far) = (groups.Connect("g1-2"), groups.KeyOf("g1"), groups.KeyOf("g2"));
        client.Lines($"MSET {near} v {far} v", $"ACL SETUSER app on nopass ~* +exists +del|{near}", "AUTH app x");

        client.Lines($"DEL {near} {far}").ShouldContain("NOPERM");

        groups.Connect("g1-2").Lines($"EXISTS {near} {far}").ShouldBe("2");
    }

    [Theory]
    [InlineData("+select|0", "SELECT 0", true)]
    [InlineData("+select|0", "SELECT 1", false)]
    [InlineData("+select|0", "SELECT 00", false)]
    [InlineData("+select|0 +select|1", "SELECT 0", true)]
    [InlineData("+select|0 -@connection", "SELECT 0", false)]
    [InlineData("+select|0 -select", "SELECT 0", false)]
    [InlineData("+select|0 -@write", "SELECT 0", true)]
    [InlineData("+@all +select|0", "SELECT 1", true)]
    [InlineData("+select|0 (+select|1)", "SELECT 1", true)]
    [InlineData("+GET|Key ~*", "GET kEY", true)]
    [InlineData("+get|\u00C3\u00A9 ~*", "GET \u00C3\u00A9", true)]
    [InlineData("+get|\u00C3\u00A9 ~*", "GET \u00E3\u00A9", false)]
    [InlineData("+get|x ~y", "GET x", false)]
    [InlineData("+ping|x", "PING", false)]
    [InlineData("+debug|digest +migrate|x", "DEBUG DIGEST", true)]
    public void A_rule_allows_a_command_with_one_first_argument(string rules, string command, bool isAllowed)
    {
        _admin.Resp($"ACL SETUSER u {rules}").ShouldBe("+OK");

        _admin.Resp($"ACL DRYRUN u {command}").ShouldContain(isAllowed ? "+OK" : "no permissions");
    }

    [Theory]
    [InlineData("-select|0", "Unknown command or category name in ACL")]
    [InlineData("+config|nothing", "Unknown command or category name in ACL")]
    [InlineData("+nothing|x", "Unknown command or category name in ACL")]
    [InlineData("+get|a|b", "Unknown command or category name in ACL")]
    [InlineData("+@read|x", "Unknown command or category name in ACL")]
    [InlineData("+config|get|x", "Allowing first-arg of a subcommand is not supported")]
    [InlineData("+select|", "Syntax error")]
    [InlineData("db=", "Syntax error")]
    [InlineData("db=1,", "Syntax error")]
    [InlineData("db=-1", "The provided database ID is out of range")]
    public void An_invalid_rule_is_refused(string rule, string why) =>
        _admin.Resp($"ACL SETUSER u {rule}").ShouldBe($"-ERR Error in ACL SETUSER modifier '{rule}': {why}");

    [Theory]
    [InlineData("db=5 DB=1023,3,3", "db=3,1023 -@all")]
    [InlineData("resetdbs", "resetdbs -@all")]
    [InlineData("db=1 alldbs", "resetchannels -@all")]
    [InlineData("(db=1 +get) +select|0", "-@all +select|0 (resetchannels db=1 -@all +get)")]
    public void The_rules_are_listed_and_stored(string rules, string listed)
    {
        _admin.Resp($"ACL SETUSER u {rules}", "ACL LIST").ShouldEndWith(listed);

        _nodes["n1"].Store.Replica.Definitions.Current.Users.Single().Rules.ShouldEndWith(listed);
    }

    [Theory]
    [InlineData("MOVE k 1")]
    [InlineData("COPY k c DB 3 REPLACE DB 1")]
    [InlineData("SWAPDB 3 1")]
    [InlineData("SWAPDB 1 3")]
    [InlineData("FLUSHALL")]
    [InlineData("SYNC")]
    [InlineData("KVDATA EXPORT 0")]
    [InlineData("KVDATA IMPORT CHECK")]
    [InlineData("KVDATA DIGEST KEYS 0")]
    [InlineData("KVHISTORY FILES")]
    [InlineData("KVCLUSTER ON n1 KVDATA EXPORT 0")]
    [InlineData("KVSHARDS PIN 1 a")]
    public void Both_kinds_of_rules_keep_a_user_out_of_other_databases(string command)
    {
        foreach (var rules in (string[])["db=3", "-select +select|3"])
            LogIn(rules).Resp("SELECT 3", "SET k v", command).ShouldBe($"+OK +OK -{Denied}");
    }

    [Theory]
    [InlineData("db=3,4")]
    [InlineData("-select +select|3 (+select|4)")]
    public void A_user_moves_keys_between_its_own_databases(string rules) => LogIn(rules)
        .Resp("SELECT 3", "SET k v", "COPY k db DB 4", "MOVE k 4", "SWAPDB 3 4", "DBSIZE", "FLUSHDB")
        .ShouldBe("+OK +OK :1 :1 +OK :2 +OK");

    [Theory]
    [InlineData("GET k")]
    [InlineData("DBSIZE")]
    [InlineData("SCAN 0")]
    [InlineData("FLUSHDB")]
    [InlineData("WATCH k")]
    [InlineData("EVAL PING 0")]
    [InlineData("FCALL f 0")]
    [InlineData("MOVE k 3")]
    [InlineData("COPY k c DB 3")]
    [InlineData("KVWATCH a 0")]
    [InlineData("KVDATA VERSION k")]
    public void A_connection_starts_in_database_0_even_if_its_user_may_not_use_it(string command)
    {
        LogIn("db=3").Resp("PING", "PUBLISH c m", command).ShouldBe($"+PONG :0 -{Denied}");

        _admin.Resp("ACL SETUSER u alldbs -select +select|3", $"ACL DRYRUN u {command}").ShouldBe("+OK +OK");
    }

    [Theory]
    [InlineData("FT.SEARCH i *")]
    [InlineData("FT.DROPINDEX i DD")]
    [InlineData("KVDATA PUBLISH k COMMANDS x")]
    public void A_command_that_uses_database_0_from_any_other_needs_it(string command) =>
        LogIn("db=3").Resp("SELECT 3", command).ShouldBe($"+OK -{Denied}");

    [Fact]
    public void A_selector_applies_only_in_its_databases()
    {
        var client = LogIn("resetkeys ~a (~* +get +sort db=1)");

        client.Resp("GET b").ShouldStartWith("-NOPERM");
        client.Resp("SORT a BY w*").ShouldContain("ACL");
        client.Resp("SELECT 1", "GET b", "SORT a BY w*").ShouldBe("+OK $-1 *0");
    }

    [Fact]
    public void A_transaction_is_checked_in_the_database_that_it_has_selected()
    {
        var client = LogIn("db=3");

        client.Resp("MULTI", "SELECT 3", "SET k v", "EXEC").ShouldBe("+OK +QUEUED +QUEUED *2 +OK +OK");
        client.Resp("MULTI", "SELECT 0", "EXEC").ShouldStartWith($"+OK -{Denied} -EXECABORT");
        client.Resp("MULTI", "GET k");
        _admin.Resp("ACL SETUSER u db=4");
        client.Resp("EXEC").ShouldEndWith("for the following reason: no permission");
    }

    [Fact]
    public void A_refusal_is_logged_and_counted()
    {
        LogIn("db=3").Resp("SELECT 1");

        _admin.Resp("ACL LOG").ShouldContain("reason $8 database $7 context $8 toplevel $6 object $1 1 ");
        _admin.Resp("INFO stats").ShouldContain("acl_access_denied_db:1");
        _admin.Resp("ACL GETUSER u").ShouldContain("databases $4 db=3 ");
        _admin.Resp("ACL GETUSER default").ShouldNotContain("databases");
    }

    [Theory]
    [InlineData("db=3", "leader")]
    [InlineData("db=3", "linearizable")]
    [InlineData("-select +select|3", "leader")]
    public void A_script_that_another_group_runs_stays_in_the_databases_of_its_user(string rules, string level)
    {
        using var groups = new TestGroups();
        var key = groups.KeyOf("g2");
        var client = groups.Connect("g1-2");
        client.Lines($"ACL SETUSER u on nopass ~* &* +@all {rules}", "AUTH u any", $"CONSISTENCY {level}", "SELECT 3")
            .ShouldBe("OK OK OK OK");

        client.Lines($"EVAL \"SET $1 v\" 1 {key}", $"GET {key}").ShouldBe("+OK v");
        client.Lines($"EVAL \"MOVE $1 1\" 1 {key}").ShouldContain("ACL failure in script");
        client.Lines($"EVAL \"SELECT 1\" 1 {key}").ShouldContain("ACL failure in script");
    }

    private TestClient LogIn(string rules)
    {
        _admin.Resp($"ACL SETUSER u reset on nopass ~* &* +@all {rules}").ShouldBe("+OK");
        var client = _nodes.Connect("n1");
        client.Resp("AUTH u any").ShouldBe("+OK");
        return client;
    }
}
