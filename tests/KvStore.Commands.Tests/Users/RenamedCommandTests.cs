using KvStore.Commands.Sessions;
using KvStore.Serving.Users;

namespace KvStore.Commands.Tests.Users;

/// <summary>Redis's <c>rename-command</c>.</summary>
public sealed class RenamedCommandTests : IDisposable
{
    private readonly TestStore _store = new(table: RenamedCommands.Apply(
        StoreCommands.Table, ["FLUSHALL", "del", "INFO", "MIGRATE", "SLOWLOG Slow", "GET fetch"]));

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("FLUSHALL")]
    [InlineData("DEL k")]
    [InlineData("DELETE k")]
    [InlineData("GET k")]
    public void The_old_name_is_unknown_everywhere(string command)
    {
        _store.Send($"SET k v\n{command}\n").ShouldContain("unknown command");
        _store.Send($"MULTI\n{command}\nEXEC\n").ShouldContain("EXECABORT");
        _store.Resp("EVAL", command, "0").ShouldContain("Unknown Redis command called from script");
        _store.Send($"ACL DRYRUN default {command}\n").ShouldContain("not found");
        _store.Resp("COMMAND", "INFO", command.Split(' ')[0]).ShouldBe("*1\r\n$-1\r\n");
        _store.Send("FETCH k\n").ShouldBe("v\n");
    }

    [Fact]
    public void A_disabled_command_is_not_listed_and_cannot_run_inside_another()
    {

        _store.Resp("COMMAND").ShouldNotContain("flushall");
        _store.Resp("COMMAND", "LIST").ShouldNotContain("flushall");
        _store.Send("HELP\n").ShouldNotContain("DEL ");
        Publish("UNLINK").ShouldStartWith("*2");
        Publish("DEL").ShouldContain("not a write");
    }

    [Fact]
    public void A_script_calls_a_command_by_its_new_name_and_rules_use_the_old_one()
    {
        _store.Resp("EVAL", "SLOW LEN", "0").ShouldBe("+:0\r\n");
        _store.Send("ACL SETUSER default -get -flushall\nFETCH k\n").ShouldContain("run the 'get' command");
    }

    [Fact]
    public void Only_a_job_of_the_node_is_forwarded_as_one()
    {
        var job = new User("(transfer)", UserRules.None) { IsJob = true };
        var namesake = new User("(transfer)", UserRules.None);

        job.Forwarded.Name.ShouldNotBe(namesake.Forwarded.Name);
        _store.Resp("ACL", "SETUSER", job.Name + User.JobSuffix).ShouldStartWith("-ERR");
    }

    [Theory]
    [InlineData("FLUSHAL", "names no command")]
    [InlineData("config|set", "names no command")]
    [InlineData("GET set", "another command has")]
    [InlineData("GET é", "ASCII")]
    public void A_line_that_cannot_be_honoured_is_refused(string line, string why) =>
        Should.Throw<FormatException>(() => RenamedCommands.Apply(StoreCommands.Table, [line]))
            .Message.ShouldContain(why);

    private string Publish(string name) =>
        _store.Resp("KVDATA", "PUBLISH", "k", "COMMANDS", $"\u0002\0\0\0{(char)name.Length}\0\0\0{name}\u0001\0\0\0k");
}
