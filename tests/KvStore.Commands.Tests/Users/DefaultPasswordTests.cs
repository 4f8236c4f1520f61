using KvStore.Commands.Sessions;
using KvStore.Commands.Users;

namespace KvStore.Commands.Tests.Users;

/// <summary>Commands that change the default user of the configuration. The logins are those of Redis 8.8.</summary>
public sealed class DefaultPasswordTests : IDisposable
{
    private readonly IReadOnlyDictionary<string, UserRules> _configured =
        ConfiguredUsers.Read(StoreCommands.Table, "old", []);

    private readonly TestStore _store;

    public DefaultPasswordTests()
    {
        _store = new(users: _configured);
        _store.Send("AUTH old\n").ShouldBe("OK\n");
    }

    public void Dispose() => _store.Dispose();

    [Fact]
    public void CONFIG_SET_replaces_the_passwords_and_keeps_the_other_rules()
    {
        _store.Send("ACL SETUSER default -debug >second\nCONFIG SET requirepass 'n w'\n").ShouldBe("OK\nOK\n");
        _store.Send("AUTH old\n").ShouldContain("WRONGPASS");
        _store.Send("AUTH second\n").ShouldContain("WRONGPASS");
        _store.Send("AUTH 'n w'\nCONFIG SET requirepass ''\n").ShouldBe("OK\nOK\n");
        _store.Send("ACL LIST\n").ShouldBe("user default on nopass ~* &* +@all -debug\n\n");
    }

    [Fact]
    public void Another_setting_that_is_refused_leaves_the_password()
    {
        _store.Send("CONFIG SET requirepass new timeout x\n").ShouldContain("'timeout'");
        _store.Send("AUTH old\n").ShouldBe("OK\n");
    }

    [Fact]
    public void It_works_in_a_transaction_and_leaves_no_setting_for_a_backup()
    {
        _store.Send("MULTI\nCONFIG SET requirepass new\nEXEC\n").ShouldNotContain("ERR");
        _store.Send("AUTH new\n").ShouldBe("OK\n");
        _store.Replica.Definitions.Current.Settings.ShouldBeEmpty();
    }

    [Fact]
    public void A_login_from_before_the_node_has_loaded_the_change_ends()
    {
        _store.Send("CONFIG SET requirepass new\n").ShouldBe("OK\n");
        var changed = _store.Replica.Definitions.Current;
        using var other = new TestStore(users: _configured);
        other.Send("AUTH old\n").ShouldBe("OK\n");
        other.ServerInfo.Loading = true;

        other.Replica.Definitions.PutUsers([.. changed.Users], changed.FindNotes("")!).ShouldBeNull();

        other.ServerInfo.Disconnected.ShouldBe([other.Session]);
    }
}
