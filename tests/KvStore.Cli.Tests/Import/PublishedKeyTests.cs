using KvStore.Commands.Values;

namespace KvStore.Cli.Tests.Import;

/// <summary>Imports large keys with <c>KVDATA PUBLISH</c>.</summary>
public sealed class PublishedKeyTests : IDisposable
{
    private const long ExpiresAtMs = 4_102_444_800_000;

    private static readonly string Members = string.Join(',', Enumerable.Range(0, 8_000));
    private static readonly string List = $$"""{"key":"large","type":"list","value":[{{Members}}]}""";
    private static readonly string Whole = $"0 large list -1 [{Members}]";

    private readonly StoreServer _server = new();
    private int _seen;

    public void Dispose() => _server.Dispose();

    [Fact]
    public async Task A_user_who_is_limited_to_a_hash_tag_replaces_a_large_key_whole()
    {
        // Such a user may not ask for the limits, so the usual ones apply.
        var member = new string('m', 1_000);
        var members = string.Join(',', Enumerable.Range(0, 1_200).Select(i => $"\"{member}{i}\""));
        using var server = new StoreServer(maxValueBytes: 8 * 1024 * 1024);
        server.Call("SET", "{tenant}:a", "old");
        server.Call("ACL", "SETUSER", "default", "resetkeys", "~{tenant}:*", "-@admin");

        var code = await server.ImportAsync(
            $$"""{"key":"{tenant}:a","type":"set","expiresAt":{{ExpiresAtMs}},"value":[{{members}}]}""", "--replace");

        (code, server.Kv.Error).ShouldBe((0, ""));
        server.Call("SCARD", "{tenant}:a").Integer.ShouldBe(1_200);
        server.Call("PEXPIRETIME", "{tenant}:a").Integer.ShouldBe(ExpiresAtMs);
    }

    [Theory]
    [InlineData("set", "[", "\"N\"", "]", "")]
    [InlineData("hash", "{", "\"N\":\"V\"", "}", "")]
    [InlineData("zset", "{", "\"N\":-V.5", "}", "")]
    [InlineData("hash", "{", "\"N\":\"V\"", "}", ",\"expiresAt\":4102444800000")]
    public async Task A_published_key_equals_one_that_is_written_with_commands(
        string type, string open, string member, string close, string more)
    {
        using var older = new StoreServer();
        var members = Enumerable.Range(0, 3_000).Select(i => member
            .Replace("N", $"m{i % 2_500}", StringComparison.Ordinal).Replace("V", $"{i}", StringComparison.Ordinal));
        var input =
            $$"""{"key":"k","type":"{{type}}"{{more}},"value":{{open}}{{string.Join(',', members)}}{{close}}}""";

        (await older.ImportAsync(input), await _server.ImportAsync(input)).ShouldBe((0, 0));

        _server.Contents().ShouldBe(older.Contents());
    }

    [Theory]
    [InlineData("STAGE", 2)]
    [InlineData("PUBLISH", 1)]
    public async Task An_interrupted_replacement_leaves_only_the_old_value(string step, int number)
    {
        _server.Call("SET", "large", "old");
        _server.BeforeCommand = words => !Is(words, step) || ++_seen != number;

        (await _server.ImportAsync(List, "--replace")).ShouldBe(2);
        _server.Contents().ShouldBe(["0 large string -1 old"]);
        (await _server.ImportAsync(List, "--replace")).ShouldBe(0);

        _server.Contents().ShouldBe([Whole]);
    }

    [Theory]
    [InlineData("STAGE", "-OOM no memory\r\n")]
    [InlineData("PUBLISH", "-OOM no memory\r\n")]
    [InlineData("PUBLISH", "-ERR longer than kv.limits.value\r\n")]
    public async Task A_refused_replacement_leaves_only_the_old_value(string step, string reply)
    {
        _server.Call("SET", "large", "old");
        _server.Intercept = words => Is(words, step) ? reply : null;

        (await _server.ImportAsync(List, "--replace")).ShouldBe(1);

        _server.Contents().ShouldBe(["0 large string -1 old"]);
    }

    [Fact]
    public async Task A_key_that_a_client_sets_at_the_last_moment_is_kept()
    {
        _server.BeforeCommand = words => !Is(words, "PUBLISH") || !_server.Call("SET", "large", "mine").IsError;

        (await _server.ImportAsync(List)).ShouldBe(0);

        _server.Kv.Output.ShouldContain("already exists: 1");
        _server.Contents().ShouldBe(["0 large string -1 mine"]);
    }

    [Fact]
    public async Task A_stage_that_was_lost_with_its_leader_is_sent_again()
    {
        _server.Intercept = words => Is(words, "STAGE") && ++_seen == 1 ? "+OK\r\n" : null;

        (await _server.ImportAsync(List)).ShouldBe(0, _server.Kv.Error);

        _server.Contents().ShouldBe([Whole]);
    }

    [Fact]
    public async Task A_key_beyond_a_stage_is_marked_between_its_parts_and_a_rerun_replaces_it()
    {
        _server.Intercept = static words => Is(words, "MARK") ? "*1\r\n*3\r\n+g=1\r\n:100000\r\n:10000\r\n" : null;
        _server.BeforeCommand = words => !Is(words, "PUBLISH") || ++_seen != 3;

        (await _server.ImportAsync(List)).ShouldBe(2);
        _server.Call("PEXPIRETIME", "large").Integer.ShouldBe(StagedCommands.UnfinishedMs + 1);
        (await _server.ImportAsync(List)).ShouldBe(0);

        _server.Kv.Error.ShouldContain("written in parts");
        _server.Contents().ShouldBe([Whole]);
    }

    [Fact]
    public async Task A_string_beyond_a_stage_is_sent_in_parts_although_it_is_within_the_limit_of_a_value()
    {
        var text = new string('v', 30_000);
        _server.Intercept = static words => Is(words, "MARK") ? "*1\r\n*3\r\n+g=1\r\n:20000\r\n:10000\r\n" : null;
        _server.BeforeCommand = static words => words.Sum(static word => word.Length) < 20_000;

        (await _server.ImportAsync($$"""{"key":"long","type":"string","value":"{{text}}"}""")).ShouldBe(0);

        _server.Call("GET", "long").ToString().ShouldBe(text);
    }

    private static bool Is(string[] words, string step) => words is ["KVDATA", var given, ..] && given == step;
}
