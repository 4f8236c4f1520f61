using KvStore.Commands.Sessions;
using KvStore.Commands.Users;
using KvStore.Serving.Sessions;

namespace KvStore.Commands.Tests.Users;

/// <summary>ACL SAVE and ACL LOAD.</summary>
[Trait("Category", "Gate")]
public sealed class UsersFileTests : IDisposable
{
    private readonly TestStore _store = new();
    private readonly MemoryFile _file = new();

    public UsersFileTests() => _store.ServerInfo.UsersFile = _file;

    public void Dispose() => _store.Dispose();

    [Fact]
    public void What_is_saved_makes_the_same_users_elsewhere()
    {
        _store.Send($"ACL SETUSER {User.NameOf("zoë")} on >secret ~z:* +@all (+get ~y)\n").ShouldBe("OK\n");
        _store.Send("ACL SAVE\n").ShouldBe("OK\n");
        _file.Lines[1].ShouldStartWith("user zoë on #pbkdf2");
        using var other = new TestStore();
        other.ServerInfo.UsersFile = _file;
        other.Send("ACL LOAD\n").ShouldBe("OK\n");
        other.Send("ACL LIST\n").ShouldBe(_store.Send("ACL LIST\n"));
        other.Send($"AUTH {User.NameOf("zoë")} secret\n").ShouldBe("OK\n");
    }

    [Fact]
    public void Tabs_separate_rules_as_spaces_do()
    {
        _file.Lines = ["\tuser bob\ton\tnopass ~a*\t+get"];
        _store.Send("ACL LOAD\nAUTH bob any\nGET a\n").ShouldBe("OK\nOK\n(nil)\n");
    }

    [Fact]
    public void Whom_the_file_does_not_name_is_gone_but_for_the_default_user()
    {
        _store.Send("ACL SETUSER alice on\nACL SETUSER default resetpass >pw\n").ShouldBe("OK\nOK\n");
        _file.Lines = ["# a remark", "", "user bob on nopass ~* +@all"];
        _store.Send("ACL LOAD\nACL USERS\n").ShouldBe("OK\nbob\ndefault\n\n");
        _store.Send("ACL GETUSER default\n").ShouldNotContain("nopass");
    }

    // ACL SAVE after "ACL SETUSER app on nopass ~* +@read +@write -@dangerous" in Redis 7.0.15, 8.8.0 and Valkey 9.1.0.
    [Theory]
    [InlineData("user app on nopass ~* resetchannels -@all +@string +@hash +@geo +@blocking +@bitmap +@set "
        + "+@hyperloglog +@stream +@sortedset +@list +@keyspace -swapdb -pfselftest -xinfo|help -pfdebug "
        + "+function|delete +function|restore +function|flush +function|load -flushdb -restore -keys -xgroup|help "
        + "-sort -object|help -migrate -flushall +lolwut -sort_ro -restore-asking +memory|usage")]
    [InlineData("user app on nopass sanitize-payload ~* resetchannels -@all +@read +@write -@dangerous")]
    [InlineData("user app on nopass sanitize-payload ~* resetchannels alldbs -@all +@read +@write -@dangerous")]
    public void Files_of_Redis_and_Valkey_are_loaded(string line)
    {
        _file.Lines = [line];
        _store.Send("ACL LOAD\nACL DRYRUN app set k v\n").ShouldBe("OK\nOK\n");
        _store.Send("ACL DRYRUN app flushall\n").ShouldContain("no permissions");
    }

    [Fact]
    public void Rules_for_commands_that_are_not_implemented_are_kept()
    {
        const string rules = "+@all -shutdown -@json -ft.search (~q:* resetchannels -@all +lpush)";
        _file.Lines = [$"user app on skip-sanitize-payload {rules} (alldbs)"];
        _store.Send("ACL LOAD\nACL SAVE\n").ShouldBe("OK\nOK\n");
        _file.Lines[0].ShouldContain(rules);
    }

    [Fact]
    public void A_rule_can_name_every_command_of_Redis()
    {
        var names = Introspection.RedisCommand.All.Select(static command => "-" + command.Name);
        _store.Resp(["ACL", "SETUSER", "app", .. names]).ShouldBe("+OK\r\n");
    }

    [Theory]
    [InlineData("user carol db=0;1", "ERR ACL file: user 'carol', rule 1: Syntax error")]
    [InlineData("user carol +nothing", "ERR ACL file: user 'carol', rule 1: Unknown command")]
    [InlineData("user carol (+get", "ERR ACL file: user 'carol': unterminated selector")]
    [InlineData("user\u00A0carol on", "ERR ACL file: user 'carol': the line contains a no-break space (U+00A0)")]
    [InlineData("user carol ~a:*\u00A0+get", "ERR ACL file: user 'carol': the line contains a no-break space")]
    [InlineData("user carol ~a:*\u00A0db=1", "ERR ACL file: user 'carol': the line contains a no-break space")]
    [InlineData("user carol on >pw\u00A0~* &* +@all", "ERR ACL file: user 'carol': the line contains a no-break")]
    public void Nothing_is_changed_by_a_file_with_a_mistake(string line, string says)
    {
        _store.Send("ACL SETUSER alice on\n").ShouldBe("OK\n");
        _file.Lines = ["user bob on", line];
        _store.Send("ACL LOAD\n").ShouldStartWith(says);
        _store.Send("ACL USERS\n").ShouldBe("alice\ndefault\n\n");
    }

    [Theory]
    [InlineData("carol on ~shop\u3000tokyo:*")]
    [InlineData("carol on ~a\u00A0")]
    [InlineData("carol ~a\u3000-b allchannels +@all")]
    [InlineData("carol &a\u2003on (%R~b\u00A0+get +get)")]
    [InlineData("\u00A0carol\u00A0on ~*")]
    public void Saved_names_and_patterns_with_unusual_spaces_load_again(string user)
    {
        _store.Send($"ACL SETUSER {User.NameOf(user)}\nACL SAVE\n").ShouldBe("OK\nOK\n");
        var before = _store.Send("ACL LIST\n");

        _store.Send("ACL LOAD\n").ShouldBe("OK\n");

        _store.Send("ACL LIST\n").ShouldBe(before);
    }

    [Fact]
    public void Nothing_is_changed_where_one_user_has_too_many_rules()
    {
        _file.Lines = ["user bob on", "user carol " + string.Concat(Enumerable.Range(0, 4000).Select(i => $"~{i} "))];
        _store.Send("ACL LOAD\n").ShouldStartWith("ERR a user's rules must not exceed");
        _store.Send("ACL USERS\n").ShouldBe("default\n\n");
    }

    [Fact]
    public void The_users_of_the_configuration_are_left_out()
    {
        using var store = new TestStore(
            users: ConfiguredUsers.Read(StoreCommands.Table, "", ["user bob on nopass ~b:* +@read"]));
        store.ServerInfo.UsersFile = _file;
        store.Send("ACL SAVE\n").ShouldBe("OK\n");
        _file.Lines.ShouldBe(["user default on nopass ~* &* +@all"]);
        _file.Lines = ["user bob on nopass ~* +@all"];
        store.Send("ACL LOAD\nACL DRYRUN bob set b:1 x\n").ShouldContain("no permissions");
    }

    [Fact]
    public void Without_a_file_the_answer_says_what_to_set()
    {
        _store.ServerInfo.UsersFile = null;
        _store.Send("ACL SAVE\n").ShouldStartWith("ERR There is no ACL file (kv.clients.acl-file)");
    }

    private sealed class MemoryFile : IUsersFile
    {
        public IReadOnlyList<string> Lines { get; set; } = [];

        public IReadOnlyList<string> Read() => Lines;

        public void Write(IReadOnlyList<string> lines) => Lines = lines;
    }
}
