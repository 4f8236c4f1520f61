namespace KvStore.Commands.Tests.Users;

/// <summary>A rule that a node does not know never widens a user's rights.</summary>
public sealed class NewerRuleTests : IDisposable
{
    private readonly TestStore _store = new();

    [Theory]
    [InlineData("-future")]
    [InlineData("-kvdata|future")]
    [InlineData("+@future")]
    [InlineData("(~a resetchannels +@all -future)")]
    public void A_rule_about_unknown_commands_survives_a_change_of_its_user(string rule)
    {
        _store.Replica.Definitions.PutUsers(("u", $"on nopass ~* &* +@all {rule}"));

        _store.Send("ACL SETUSER u -keys\nACL DRYRUN u GET k\n").ShouldBe("OK\nOK\n");

        _store.Replica.Definitions.Current.Users.Single().Rules.ShouldContain(rule);
    }

    [Theory]
    [InlineData("-@future")]
    [InlineData("-select|1")]
    [InlineData("future=0")]
    public void A_user_with_an_unknown_restriction_may_do_nothing_until_it_is_reset(string rule)
    {
        _store.Replica.Definitions.PutUsers(("u", $"on nopass ~* &* +@all {rule}"));

        _store.Send("AUTH u any\n").ShouldContain("WRONGPASS");
        _store.Send("ACL DRYRUN u SELECT 1\n").ShouldContain("no permissions");
        _store.Send("ACL SETUSER u on\n").ShouldContain("does not know");
        _store.Send("ACL LIST\n").ShouldContain(rule);
        _store.Send("ACL SETUSER u reset on nopass\nAUTH u any\n").ShouldBe("OK\nOK\n");
    }

    public void Dispose() => _store.Dispose();
}
