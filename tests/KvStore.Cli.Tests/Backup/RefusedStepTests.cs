using KvStore.Cli.Errors;
using KvStore.Cli.Tests.Import;

namespace KvStore.Cli.Tests.Backup;

/// <summary>A node that lacks a step of a backup or a restore is not asked in a weaker way.</summary>
public sealed class RefusedStepTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kv-refused-");
    private readonly StoreServer _server = new();

    public RefusedStepTests()
    {
        _server.AllowAnotherConnection();
        _server.Call("SET", "a", "old");
    }

    public void Dispose()
    {
        _server.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_backup_fails_if_the_node_does_not_describe_itself()
    {
        Refuse("KVDATA EXPORT 0 SOURCE", "ERR wrong number of arguments");

        (await _server.RunAsync("backup", _folder.FullName)).ShouldBe(ExitCode.ErrorReply);

        _server.Kv.Error.ShouldContain("ERR wrong number of arguments");
    }

    [Theory]
    [InlineData("KVDATA IMPORT CHECK", "ERR wrong number of arguments")]
    [InlineData("FLUSHALL KEEPINDEXES", "ERR syntax error")]
    public async Task A_restore_changes_nothing_after_a_refusal(string command, string error)
    {
        (await _server.RunAsync("backup", _folder.FullName)).ShouldBe(ExitCode.Ok, _server.Kv.Error);
        _server.Call("SET", "a", "new");
        Refuse(command, error);

        (await _server.RunAsync("restore", _folder.FullName, "--replace")).ShouldBe(ExitCode.ErrorReply);

        _server.Kv.Error.ShouldContain(error);
        _server.Call("GET", "a").ToString().ShouldBe("new");
    }

    private void Refuse(string command, string error) =>
        _server.Intercept = words => string.Join(' ', words) == command ? $"-{error}\r\n" : null;
}
