using System.Text;
using KvStore.Cli.Sessions;
using KvStore.Migration.Connections;

namespace KvStore.Cli.Tests;

/// <summary>Against the real commands, so that what a server documents and what is made of it fit.</summary>
public sealed class ServerCompletionsTests : IDisposable
{
    private readonly FakeNode _node = new("n1", new(1));

    public ServerCompletionsTests()
    {
        _node.Serve();
        foreach (var key in (string[])["name", "names:1", "nab*x", "two words", "motto"])
            _node.Replica.Writes.Set(Encoding.UTF8.GetBytes(key), "v"u8, 0);
    }

    public void Dispose() => _node.Dispose();

    [Theory]
    [InlineData("getr", "getrange")]
    [InlineData("GETR", "GETRANGE")]
    [InlineData("hel", "hello,help")]
    [InlineData("nothing", "")]
    [InlineData("GET na", "nab*x,name,names:1")]
    [InlineData("GET nab*", "nab*x")]
    [InlineData("GET two", "\"two words\"")]
    [InlineData("DEL name mot", "motto")]
    [InlineData("SET name mot", "")]
    [InlineData("SET \"a b", "")]
    [InlineData("kvcluster le", "leader,leave")]
    [InlineData("CONFIG R", "RESETSTAT,REWRITE")]
    public async Task Tab_completes_commands_subcommands_and_keys(string text, string expected)
    {
        using var completions = At(_node.Port);
        string.Join(',', await completions.FindAsync(text)).ShouldBe(expected);
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("GE", "")]
    [InlineData("GET", " key")]
    [InlineData("get ", "key")]
    [InlineData("EXPIRE name", " seconds [NX | XX | GT | LT]")]
    [InlineData("EXPIRE name 10 ", "[NX | XX | GT | LT]")]
    [InlineData("KVCLUSTER LEAVE ", "node")]
    public async Task What_may_follow_shows_behind_the_cursor(string text, string expected)
    {
        using var completions = At(_node.Port);
        (await completions.HintAsync(text)).ShouldBe(expected);
    }

    [Fact]
    public async Task Nodes_are_offered_by_name()
    {
        const string docs = "%1\r\n$9\r\nkvcluster\r\n%1\r\n$11\r\nsubcommands\r\n%1\r\n$14\r\nkvcluster|down\r\n"
            + "%1\r\n$9\r\narguments\r\n*1\r\n%2\r\n$4\r\nname\r\n$4\r\nnode\r\n$4\r\ntype\r\n$6\r\nstring\r\n";
        const string shown = "%1\r\n$7\r\nmembers\r\n*2\r\n"
            + "%1\r\n$4\r\nname\r\n$2\r\nn2\r\n%1\r\n$4\r\nname\r\n$2\r\nn1\r\n";
        using var server = new ScriptedServer(["+hello\r\n" + docs, shown]);
        using var completions = At(server.Port);
        (await completions.FindAsync("KVCLUSTER DOWN ")).ShouldBe(["n1", "n2"]);
    }

    [Fact]
    public async Task Without_a_connection_there_is_nothing_to_offer()
    {
        using var server = new ScriptedServer([null], [null]);
        using var completions = At(server.Port);
        (await completions.FindAsync("GET ")).ShouldBeEmpty();
        (await completions.HintAsync("GET ")).ShouldBeEmpty();
    }

    private static ServerCompletions At(string port) => new(Endpoint.Take([port], out _), TimeSpan.FromSeconds(30));
}
