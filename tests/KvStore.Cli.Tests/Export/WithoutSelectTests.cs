using KvStore.Cli.Errors;
using KvStore.Cli.Tests.Import;

namespace KvStore.Cli.Tests.Export;

/// <summary><c>kv export</c> for a user who cannot run SELECT.</summary>
public sealed class WithoutSelectTests : IDisposable
{
    private const string Denied = "-NOPERM User app has no permissions to run this command\r\n";

    private readonly StoreServer _source = new();

    public WithoutSelectTests() => _source.Call("SET", "first", "1");

    public void Dispose() => _source.Dispose();

    [Fact]
    public async Task An_export_fails_if_it_may_lack_the_deadlines_of_fields()
    {
        _source.Call("HSET", "h", "f", "v");
        _source.Intercept = static words => words[0] == "HPEXPIRETIME" ? "-NOPERM no permission\r\n" : null;

        (await _source.RunAsync("export")).ShouldBe(1);

        _source.Kv.Error.ShouldContain("deadlines of hash fields are left out");
    }

    [Theory]
    [InlineData(Denied)]
    [InlineData("-ERR unknown command 'SELECT'\r\n")]
    public async Task Database_0_is_exported(string refusal)
    {
        _source.Intercept = words => words[0] == "SELECT" ? refusal : null;

        (await _source.RunAsync("export")).ShouldBe(ExitCode.Ok, _source.Kv.Error);

        _source.Kv.Output.ShouldContain("first");
        _source.Kv.Error.ShouldBeEmpty();
    }

    [Fact]
    public async Task Other_databases_with_keys_are_named_as_left_out()
    {
        _source.Call("SELECT", "3");
        _source.Call("SET", "other", "1");
        _source.Call("SELECT", "0");
        _source.Intercept = static words => words[0] == "SELECT" ? Denied : null;

        (await _source.RunAsync("export")).ShouldBe(ExitCode.ErrorReply);

        _source.Kv.Output.ShouldContain("first");
        _source.Kv.Error.ShouldContain("database 3 was left out");
        (await _source.RunAsync("export", "--db", "0")).ShouldBe(ExitCode.Ok, _source.Kv.Error);
    }

    [Fact]
    public async Task Without_INFO_either_it_warns_that_there_may_be_others()
    {
        _source.Intercept = static words => words[0] is "SELECT" or "INFO" ? Denied : null;

        (await _source.RunAsync("export")).ShouldBe(ExitCode.Ok, _source.Kv.Error);

        _source.Kv.Output.ShouldContain("first");
        _source.Kv.Error.ShouldContain("only database 0");
    }
}
