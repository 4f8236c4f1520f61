using KvStore.Cli.Errors;

namespace KvStore.Cli.Tests.Import.Redis;

public sealed class RdbExportTests : IDisposable
{
    private const long DeadlineMs = 4_102_444_800_000;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kv-export-");
    private readonly StoreServer _source = new();

    private string Target => Path.Combine(_folder.FullName, "dump.rdb");

    [Theory]
    [InlineData("redis-7.0", ExitCode.ErrorReply, -1)]
    [InlineData("redis-7.4", ExitCode.Ok, DeadlineMs)]
    [InlineData("redis-8.8", ExitCode.Ok, DeadlineMs)]
    [InlineData("valkey-9", ExitCode.Ok, DeadlineMs)]
    public async Task A_deadline_of_a_field_is_kept_or_reported(string server, int exitCode, long deadlineMs)
    {
        using var copy = new StoreServer();
        _source.Call("HSET", "h", "a", "1", "b", "2");
        _source.Call("HPEXPIREAT", "h", $"{DeadlineMs}", "FIELDS", "1", "a");

        (await ExportAsync("--for", server)).ShouldBe(exitCode, _source.Kv.Error);

        (await copy.RunAsync("import", Target)).ShouldBe(ExitCode.Ok, copy.Kv.Error);
        copy.Contents().ShouldBe(_source.Contents());
        copy.Call("HPEXPIRETIME", "h", "FIELDS", "2", "a", "b").ToString().ShouldBe($"[{deadlineMs}, -1]");
    }

    [Fact]
    public async Task A_released_entry_has_no_consumer_in_a_file_for_Redis_8_8()
    {
        string[] commands =
        [
            "XADD s 1 f v", "XADD s 2 f v", "XGROUP CREATE s a 0", "XGROUP CREATE s g 0", "XGROUP CREATE s z 0",
            "XREADGROUP GROUP g c STREAMS s >", "XNACK s g FAIL IDS 1 1-0",
        ];
        foreach (var command in commands)
            _source.Call(command.Split(' '));

        (await ExportAsync("--for", "redis-8.8")).ShouldBe(ExitCode.Ok);

        var parts = (await RecordedKeys.OfFileAsync(await File.ReadAllBytesAsync(Target))).Single().Split(',');
        parts.Where(static part => part.StartsWith("consumer", StringComparison.Ordinal)).ShouldBe(["consumer c"]);
        parts.ShouldContain("pending 1-0 '' x1 at 0");
    }

    [Fact]
    public async Task Documents_are_written_only_on_request()
    {
        using var copy = new StoreServer();
        _source.Call("JSON.SET", "doc", "$", "[1]");

        (await ExportAsync()).ShouldBe(ExitCode.ErrorReply);
        _source.Kv.Error.ShouldContain("1 JSON documents were left out");
        File.Delete(Target);
        (await ExportAsync("--with-json")).ShouldBe(ExitCode.Ok);

        await copy.RunAsync("import", Target);
        copy.Call("JSON.GET", "doc").ToString().ShouldBe("[1]");
    }

    [ProgramsFact("redis-server")]
    public async Task Redis_skips_a_filter_in_our_own_layout_and_a_node_restores_it()
    {
        using var copy = new StoreServer();
        foreach (var command in (string[])["SET k v", "SELECT 2", "BF.ADD filter a", $"PEXPIREAT filter {DeadlineMs}"])
            _source.Call(command.Split(' '));

        (await ExportAsync("--with-modules")).ShouldBe(ExitCode.ErrorReply);

        _source.Kv.Error.ShouldContain("1 values of modules have a layout that only KvStore reads");
        using var server = new RealServer("redis-server", Target);
        using var redis = await server.ConnectAsync();
        (await redis.ExecuteAsync(["GET", "k"])).ToString().ShouldBe("v");
        (await copy.RunAsync("import", Target)).ShouldBe(ExitCode.Ok, copy.Kv.Error);
        copy.Call("SELECT", "2");
        copy.Call("BF.MEXISTS", "filter", "a", "b").ToString().ShouldBe("[1, 0]");
        copy.Call("PEXPIRETIME", "filter").Integer.ShouldBe(DeadlineMs);
    }

    [Fact]
    public async Task A_key_that_the_scan_repeats_is_written_once()
    {
        _source.Call("SET", "k", "v");
        _source.Intercept = static words => words[0] == "SCAN" ? "*2\r\n+0\r\n*2\r\n+k\r\n+k\r\n" : null;

        await ExportAsync();

        _source.Kv.Output.ShouldStartWith("1 key exported");
    }

    [Fact]
    public async Task A_value_in_a_newer_encoding_than_the_file_allows_is_refused()
    {
        _source.Call("SET", "k", "v");
        _source.Intercept = static words => words[0] == "DUMP" ? "$12\r\n\u0014\0\u000b\0checksum\r\n" : null;

        (await ExportAsync()).ShouldBe(ExitCode.ErrorReply);

        _source.Kv.Error.ShouldContain("RDB version 11");
        File.Exists(Target).ShouldBeFalse();
    }

    public void Dispose()
    {
        _source.Dispose();
        _folder.Delete(recursive: true);
    }

    private Task<int> ExportAsync(params string[] options) =>
        _source.RunAsync(["export", Target, "--format", "rdb", "--no-functions", .. options]);
}
