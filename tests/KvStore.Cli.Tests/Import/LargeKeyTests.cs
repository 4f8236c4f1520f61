using System.Text;
using KvStore.Migration.Import.Records;
using KvStore.Migration.Import.Writing;

namespace KvStore.Cli.Tests.Import;

/// <summary>Imports by a user who may not publish a key whole.</summary>
public sealed class LargeKeyTests : IDisposable
{
    private const long ExpiresAtMs = 4_102_444_800_000;
    internal const int DumpFooterBytes = 10;

    private static readonly string Members = string.Join(',', Enumerable.Range(0, 400));
    private static readonly string List = $$"""{"key":"large","type":"list","value":[{{Members}}]}""";

    private readonly StoreServer _server = new();
    private int _chunks;

    public LargeKeyTests() => _server.Intercept = RefuseMark;

    public void Dispose() => _server.Dispose();

    [Fact]
    public async Task A_user_who_is_limited_to_a_hash_tag_can_import_a_large_key_with_its_expiry()
    {
        _server.Call("ACL", "SETUSER", "default", "resetkeys", "~{tenant}:*", "-rename", "-renamenx");

        var code = await _server.ImportAsync(
            $$"""{"key":"{tenant}:a","type":"set","expiresAt":{{ExpiresAtMs}},"value":[{{Members}},{{Members}}]}""");

        code.ShouldBe(0, _server.Kv.Error);
        _server.Call("SCARD", "{tenant}:a").Integer.ShouldBe(400);
        _server.Call("PEXPIRETIME", "{tenant}:a").Integer.ShouldBe(ExpiresAtMs);
    }

    [Theory]
    [InlineData("RPUSH")]
    [InlineData("PERSIST")]
    public async Task An_interrupted_import_says_how_far_it_got_and_a_rerun_completes_it(string command)
    {
        var input = """{"key":"first","value":"1"}""" + "\n" + List;
        await InterruptAsync(input, command);
        _server.Kv.Error.ShouldContain("stopped with 1 imported and 0 skipped");

        await _server.ImportAsync(input, "--dry-run");
        _server.Kv.Output.ShouldStartWith("1 key would be imported, 1 skipped");
        (await _server.ImportAsync(input)).ShouldBe(0);

        _server.Contents().ShouldBe(["0 first string -1 1", $"0 large list -1 [{Members}]"]);
    }

    [Fact]
    public async Task A_rerun_keeps_a_key_that_another_client_has_put_in_place_of_the_unfinished_one()
    {
        await InterruptAsync(List, "RPUSH");
        _server.Call("DEL", "large");
        _server.Call("RPUSH", "large", "mine");

        (await _server.ImportAsync(List)).ShouldBe(0);

        _server.Kv.Output.ShouldContain("already exists: 1");
        _server.Contents().ShouldBe(["0 large list -1 [mine]"]);
    }

    [Theory]
    [InlineData("""{"key":"large","type":"list","value":["1"]}""")]
    [InlineData("""{"key":"large","type":"list","value":["1"],"expiresAt":1}""")]
    public async Task A_rerun_reports_an_unfinished_key_that_has_since_shrunk_or_expired(string input)
    {
        await InterruptAsync(List, "RPUSH");

        (await _server.ImportAsync(input)).ShouldBe(1);

        _server.Kv.Output.ShouldContain("1 keys are left from a failed import (first: 'large')");
    }

    [Theory]
    [InlineData("RPUSH", ":1\r\n", "members instead of")]
    [InlineData("RPUSH", "-OOM no memory\r\n", "OOM")]
    [InlineData("PERSIST", "-NOLEADER not now\r\n", "NOLEADER")]
    public async Task A_lost_or_refused_command_fails_and_leaves_no_part(string command, string reply, string error)
    {
        _server.Intercept = words => words[0] == command && ++_chunks == 1 ? reply : RefuseMark(words);

        (await _server.ImportAsync(List)).ShouldBe(1);

        _server.Kv.Error.ShouldContain(error);
        _server.Contents().ShouldBeEmpty();
    }

    [Fact]
    public async Task A_key_that_is_evicted_halfway_is_not_left_in_part()
    {
        _server.BeforeCommand = words => words[0] != "RPUSH" || ++_chunks != 2 || !_server.Call("DEL", "large").IsError;

        (await _server.ImportAsync(List)).ShouldBe(1);

        _server.Kv.Error.ShouldContain("was deleted or evicted while it was written");
        _server.Contents().ShouldBeEmpty();
    }

    [Theory]
    [InlineData("RESTORE", 0)]
    [InlineData("RPUSH", 1)]
    public async Task A_key_that_another_client_sets_meanwhile_is_kept(string command, int exitCode)
    {
        _server.BeforeCommand = words => words[0] != command || !_server.Call("SET", "large", "mine").IsError;

        (await _server.ImportAsync(List)).ShouldBe(exitCode);

        _server.Contents().ShouldBe(["0 large string -1 mine"]);
    }

    [Theory]
    [InlineData("list", """["#","*"]""", "LLEN")]
    [InlineData("set", """["#","*"]""", "SCARD")]
    [InlineData("hash", """{"a":"#","b":"*"}""", "HLEN")]
    [InlineData("zset", """{"#":1,"*":2}""", "ZCARD")]
    public async Task A_first_chunk_that_exceeds_a_payload_is_imported(string type, string value, string length)
    {
        value = value.Replace("#", new string('a', 1000), StringComparison.Ordinal)
            .Replace("*", new string('b', StoreServer.MaxValueBytes - 200), StringComparison.Ordinal);

        (await _server.ImportAsync($$"""{"key":"k","type":"{{type}}","value":{{value}}}""")).ShouldBe(0);

        _server.Call(length, "k").Integer.ShouldBe(2);
        _server.Contents().Single().ShouldNotContain("kv-import");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(0, "--allow-partial")]
    public async Task An_export_that_leaves_out_a_repeated_ID_fails_unless_accepted(int code, params string[] flags)
    {
        _server.Call("RESTORE", "x", "0", Encoding.Latin1.GetString(StreamWithRepeatedId(10, repeated: 7)));

        (await _server.RunAsync(["export", .. flags])).ShouldBe(code, _server.Kv.Error);

        _server.Kv.Error.ShouldContain("1 stream entries were left out");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(0, "--allow-partial")]
    public async Task A_repeated_ID_of_a_large_stream_is_left_out_and_reported(int code, params string[] flags)
    {
        var payload = StreamWithRepeatedId(100, repeated: 70);
        byte[] file =
            [.. "REDIS0010"u8, payload[0], 1, (byte)'x', .. payload[1..^DumpFooterBytes], 0xFF, .. new byte[8]];

        (await _server.ImportAsync(file, flags)).ShouldBe(code);

        _server.Kv.Output.ShouldStartWith("1 key imported, 0 skipped\n1 stream entries were left out");
        _server.Call("XLEN", "x").Integer.ShouldBe(100);
    }

    [Fact]
    public async Task A_large_stream_keeps_a_last_ID_below_its_deleted_one()
    {
        var entries = Enumerable.Range(1, 100).Select(static ms => (new EntryId((ulong)ms, 0), (byte[][])[[1], [2]]));
        var payload = StreamPayload.Of([.. entries], new(new(100, 0), 101, new(200, 0)), []).ToArray();
        byte[] file =
            [.. "REDIS0010"u8, payload[0], 1, (byte)'x', .. payload[1..^DumpFooterBytes], 0xFF, .. new byte[8]];

        (await _server.ImportAsync(file)).ShouldBe(0, _server.Kv.Error);

        _server.Call("XADD", "x", "101-0", "f", "v").ToString().ShouldContain("101-0");
    }

    [Fact]
    public async Task A_replacement_in_place_is_warned_of()
    {
        _server.Call("SET", "large", "old");

        (await _server.ImportAsync(List, "--replace")).ShouldBe(0, _server.Kv.Error);

        _server.Kv.Error.ShouldMatch("replacing 'large' in place.*NOPERM");
        _server.Contents().ShouldBe([$"0 large list -1 [{Members}]"]);
    }

    /// <summary>A payload of RESTORE with the IDs 1 to <paramref name="lastId"/>, and one of them twice.</summary>
    internal static byte[] StreamWithRepeatedId(int lastId, int repeated)
    {
        byte[][] fields = ["f"u8.ToArray(), "v"u8.ToArray()];
        var ids = Enumerable.Range(1, lastId).Append(repeated).Order().Select(static ms => new EntryId((ulong)ms, 0));
        var counters = new StreamCounters(ids.Last(), lastId + 1, default);
        return StreamPayload.Of([.. ids.Select(id => (id, fields))], counters, []).ToArray();
    }

    private static string? RefuseMark(string[] words) =>
        words is ["KVDATA", "MARK"] ? "-NOPERM no permission for 'kvdata|mark'\r\n" : null;

    private async Task InterruptAsync(string input, string command)
    {
        _server.BeforeCommand = words => words[0] != command || ++_chunks != 1;
        (await _server.ImportAsync(input)).ShouldBe(2);
        _server.Call("PEXPIRETIME", "large").Integer.ShouldBe(LargeKey.UnfinishedMark);
    }
}
