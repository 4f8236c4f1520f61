using System.Text;
using KvStore.Commands.Sessions;
using KvStore.Commands.Tests.Routing;
using KvStore.Commands.Users;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;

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

    // That release allows nothing to a user with the rule resetdbs or db=.
    [Theory]
    [InlineData("-select +select|1", true)]
    [InlineData("-select", false)]
    public void A_confined_user_is_forwarded_in_a_form_that_release_0_5_refuses(string rules, bool isRefused)
    {
        var user = new User("u", RuleBuilder.Read(StoreCommands.Table, $"on ~* +@all {rules}", []));

        var forwarded = Encoding.Latin1.GetString(user.Forwarded.Permissions);

        forwarded.Contains("resetdbs", StringComparison.Ordinal).ShouldBe(isRefused);
        $"{RuleBuilder.Read(StoreCommands.Table, forwarded, [])}".ShouldBe($"{user.Rules}");
    }

    public void Dispose() => _store.Dispose();
}
