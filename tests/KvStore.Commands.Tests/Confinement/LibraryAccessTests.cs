using KvStore.Commands.Tests.Differential;

namespace KvStore.Commands.Tests.Confinement;

/// <summary>Who may change the libraries, which all applications share.</summary>
public sealed class LibraryAccessTests : IDisposable
{
    private static readonly string Original = World.LibraryOf("theirs", "1"), Changed = World.LibraryOf("theirs", "2");

    private static readonly string[][] Changes =
    [
        ["FUNCTION", "LOAD", "REPLACE", Changed],
        ["FUNCTION", "RESTORE", World.DumpOf(Changed), "REPLACE"],
        ["FUNCTION", "RESTORE", World.DumpOf(World.LibraryOf("mine", "3")), "FLUSH"],
        ["FUNCTION", "DELETE", "mine"],
        ["FUNCTION", "FLUSH"],
    ];

    private readonly Interpreters _lua = new();
    private readonly TestStore _store;

    public LibraryAccessTests()
    {
        _store = new(scripts: _lua.Create());
        _store.Resp("FUNCTION", "LOAD", Original);
    }

    public void Dispose()
    {
        _store.Dispose();
        _lua.Dispose();
    }

    [Theory]
    [InlineData("~* +@all -@dangerous db=0,4")]
    [InlineData("~* +@all +function db=0")]
    [InlineData("~* +@all -select +select|3")]
    [InlineData("~* +@read +@write +@scripting")]
    [InlineData("~shop:* +@all -@dangerous")]
    [InlineData("~shop:* +@write +function|load")]
    [InlineData("+@all -@dangerous")]
    [InlineData("~* +@all -function (~shop:* +@all)")]
    public void A_confined_user_adds_a_library_but_changes_none(string rules)
    {
        LogIn(rules);

        _store.Resp("FUNCTION", "LOAD", World.LibraryOf("mine", "3")).ShouldBe("$4\r\nmine\r\n");
        _store.Resp("FUNCTION", "LOAD", "REPLACE", Original).ShouldBe("$6\r\ntheirs\r\n");
        foreach (var change in Changes)
            _store.Resp(change).ShouldStartWith("-NOPERM User app is confined", Case.Sensitive, change[1]);

        _store.Send("AUTH default any\nFCALL theirs 0\n").ShouldBe("OK\n1\n");
        _store.Resp("ACL", "LOG").ShouldContain("function|flush");
    }

    [Theory]
    [InlineData("~* +@all -@dangerous")]
    [InlineData("+function")]
    [InlineData("~shop:* +@all -@dangerous (+function)")]
    [InlineData("~* +@all db=3 (+function)")]
    public void A_user_of_all_data_or_with_rules_only_for_libraries_changes_them(string rules)
    {
        LogIn(rules);

        foreach (var change in Changes)
            _store.Resp(change).ShouldNotStartWith("-", Case.Sensitive, change[1]);

        _store.Replica.Definitions.Current.Libraries.ShouldBeEmpty();
    }

    private void LogIn(string rules) =>
        _store.Send($"ACL SETUSER app on nopass {rules}\nAUTH app any\n").ShouldBe("OK\nOK\n");
}
