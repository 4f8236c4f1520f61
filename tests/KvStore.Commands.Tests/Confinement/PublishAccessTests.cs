using KvStore.Serving.Sessions;
using KvStore.Serving.Users;

namespace KvStore.Commands.Tests.Confinement;

/// <summary>What users other than operators can do with KVDATA STAGE and PUBLISH.</summary>
public sealed class PublishAccessTests : IDisposable
{
    private static readonly string Name = Call.Encode(5, "k");

    private readonly TestStore _store = Open(new());

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("+@read +@write -@dangerous")]
    [InlineData("+@all -@dangerous -select -move -copy")]
    [InlineData("+@all -@dangerous -select +select|3")]
    public void A_key_of_another_database_needs_the_permission_to_select_it(string rules)
    {
        var (user, overwrite) = (LogIn("app", rules), Call.Stage("SET", "k", "changed"));

        Ask(user, "KVDATA", "PUBLISH", Name, "COMMANDS", overwrite).ShouldStartWith("-NOPERM");
        Ask(user, "KVDATA", "PUBLISH", Name, "COMMANDS", overwrite, "ABSENT").ShouldStartWith("-NOPERM");
        Ask(user, "KVDATA", "STAGE", "k", "id", $"{overwrite.Length}", "0", overwrite).ShouldBe("+OK\r\n");
        Ask(user, "KVDATA", "PUBLISH", Name, "STAGE", "id").ShouldStartWith("-NOPERM");

        _store.Send("GET k\n").ShouldBe("secret\n");
        _store.Resp("ACL", "LOG").ShouldContain("database");
        Ask(user, "KVDATA", "PUBLISH", "k", "COMMANDS", overwrite).ShouldStartWith("*2");
    }

    [Theory]
    [InlineData("+@read +@write +select")]
    [InlineData("+@read +@write +select|5")]
    public void A_user_who_may_select_the_database_publishes_there(string rules)
    {
        Ask(LogIn("app", rules), "KVDATA", "PUBLISH", Name, "COMMANDS", Call.Stage("SET", "k", "new"));

        _store.Send("GET k\n").ShouldBe("new\n");
    }

    [Theory]
    [InlineData("SELECT")]
    [InlineData("SELECT secret-name")]
    public void Where_SELECT_is_hidden_only_a_restore_reaches_another_database(string renaming)
    {
        using var store = new TestStore(table: RenamedCommands.Apply(StoreCommands.Table, [renaming]));
        store.ServerInfo.Data.Target = store.Replica;

        store.Resp("KVDATA", "PUBLISH", Name, "COMMANDS", Call.Stage("SET", "k", "v")).ShouldStartWith("-NOPERM");
        store.Resp("KVDATA", "PUBLISH", Name, "COMMANDS", Call.Stage("KVDATA", "IMPORT", Name, "v", "0"))
            .ShouldStartWith("*2");
    }

    [Fact]
    public void An_application_gets_only_half_of_the_room_for_stages()
    {
        var (first, second) = (LogIn("shop", "+@all -@dangerous db=0"), LogIn("shop", ""));
        var all = LimitOf(_store.Session);

        LimitOf(first).ShouldBe(all / 2);
        Reserve(first, all).ShouldStartWith("-ERR a stage of");
        Reserve(first, all / 2).ShouldBe("+OK\r\n");
        Reserve(second, 1).ShouldStartWith("-TRYAGAIN");
        Reserve(LogIn("blog", "+@write"), all / 2).ShouldBe("+OK\r\n");
    }

    [Fact]
    public void An_operator_takes_the_room_of_applications_but_not_of_another_operator()
    {
        var (shop, blog, all) = (LogIn("shop", "+@write"), LogIn("blog", "+@write"), LimitOf(_store.Session));
        Reserve(shop, all / 2);
        Reserve(blog, all / 2);

        Reserve(_store.Session, all).ShouldBe("+OK\r\n");

        Ask(shop, "KVDATA", "STAGE", "k", "id", $"{all / 2}", "1", "x").ShouldStartWith("-TRYAGAIN");
        Reserve(LogIn("restorer", "+kvdata"), 1).ShouldStartWith("-TRYAGAIN");
        _store.Parts.Connections.Stages.Bytes.ShouldBe(all);
    }

    private static TestStore Open(TestStore store)
    {
        store.ServerInfo.Data.Target = store.Replica;
        store.Send("SELECT 5\nSET k secret\n");
        return store;
    }

    private ClientSession LogIn(string user, string rules)
    {
        var session = TestStore.Connect(_store.ServerInfo.Sessions.Count + 3);
        _store.ServerInfo.Sessions.Add(session);
        _store.Send($"ACL SETUSER {user} on nopass ~* {rules}\n").ShouldBe("OK\n");
        Ask(session, "AUTH", user, "any").ShouldBe("+OK\r\n");
        return session;
    }

    private long LimitOf(ClientSession session) => long.Parse(Ask(session, "KVDATA", "MARK").Split("\r\n")[4][1..]);

    private string Reserve(ClientSession session, long bytes) =>
        Ask(session, "KVDATA", "STAGE", "k", "id", $"{bytes}", "0", "x");

    private string Ask(ClientSession session, params string[] words) => _store.SendAs(session, TestStore.Encode(words));
}
