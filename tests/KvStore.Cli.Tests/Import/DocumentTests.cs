using System.Text;
using KvStore.Cli.Tests.Import.Redis;

namespace KvStore.Cli.Tests.Import;

public sealed class DocumentTests : IDisposable
{
    private static readonly string Deepest = new string('[', 127) + """{"base64":1.0}""" + new string(']', 127);

    private readonly StoreServer _source = new();
    private readonly StoreServer _target = new();

    public DocumentTests()
    {
        _source.Call("JSON.SET", "k", "$", Deepest);
        _source.Call("PEXPIREAT", "k", "99999999999999");
        _source.Call("JSON.SET", "null", "$", "null");
    }

    public void Dispose()
    {
        _source.Dispose();
        _target.Dispose();
    }

    [Fact]
    public async Task Documents_survive_export_and_import()
    {
        (await _source.RunAsync("export", "-")).ShouldBe(0);
        (await _target.ImportAsync(_source.Kv.Output)).ShouldBe(0);
        ShouldBeCopied();
    }

    [Theory]
    [InlineData("DUMP")]
    [InlineData("JSON.GET")]
    public async Task Documents_come_from_a_server_that_refuses_one_way_of_reading_them(string refused)
    {
        _target.AllowAnotherConnection();
        _source.Intercept = words => words[0] == refused || words[0] == "KVCLUSTER" ? "-ERR unknown command\r\n" : null;
        (await _target.RunAsync("import", $"redis://127.0.0.1:{_source.Port}/0")).ShouldBe(0);
        ShouldBeCopied();
    }

    [Theory]
    [InlineData("\u0003\u0005\u0003[1]")]
    [InlineData("\u0004\u0005\u0002\u0081\u0001")]
    public async Task Documents_come_from_an_RDB_file(string value)
    {
        var file = $"REDIS0011\u0007\u0001k\u0081E\u00E2R8\u00DF\u0091,{value}\0\u00FF\0\0\0\0\0\0\0\0";
        (await _target.ImportAsync(Encoding.Latin1.GetBytes(file))).ShouldBe(0);
        _target.Call("JSON.GET", "k").ToString().ShouldBe("[1]");
    }

    [Fact]
    public async Task Documents_come_from_a_file_that_valkey_json_has_saved()
    {
        (await _target.RunAsync("import", RdbFixtureTests.PathOf("valkey-json-1.0.2"))).ShouldBe(0);

        _target.Call("JSON.MGET", "user", "lzf", "integer", ".").Items.Select(static text => $"{text}").ShouldBe(
        [
            """{"name":"Zoë\n","numbers":[1,-2.5,100.0],"pet":{"cat":true,"age":null}}""",
            "\"abcabcabcabcabcabcabcabcabcabc\"",
            "300",
        ]);
        _target.Call("PEXPIRETIME", "user").Integer.ShouldBe(4_102_444_800_123);
    }

    private void ShouldBeCopied()
    {
        _target.Call("JSON.MGET", "k", "null", ".").Items.Select(static text => $"{text}").ShouldBe([Deepest, "null"]);
        _target.Call("PEXPIRETIME", "k").Integer.ShouldBe(99_999_999_999_999);
    }
}
