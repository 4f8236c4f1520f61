using KvStore.Migration.Import.Records;
using KvStore.Migration.Import.Writing;

namespace KvStore.Cli.Tests.Import;

public sealed class ImportTests : IDisposable
{
    private static readonly string LargeList =
        $$"""{"key":"large","type":"list","value":[{{string.Join(',', Enumerable.Range(0, 500))}}]}""" + "\n";

    private static readonly string Mixed = $$$"""
        {"key":"new","value":"first"}
        {"key":"new","value":"second"}
        {"key":"old","type":"hash","value":{"added":"1"}}
        {"key":"gone","value":"1","expiresAt":1}
        {"key":"none","type":"set","value":[]}
        {"key":"far","value":"1","db":16}
        {"key":"{{{new string('k', StoreServer.MaxKeyBytes + 1)}}}","value":"1"}
        {"key":"long","type":"list","value":["a","{{{new string('v', StoreServer.MaxValueBytes + 1)}}}"]}
        {{{LargeList}}}
        """;

    private readonly StoreServer _server = new();

    public void Dispose() => _server.Dispose();

    [Fact]
    public async Task Existing_keys_are_neither_overwritten_nor_merged()
    {
        _server.Call("SET", "text", "mine");
        _server.Call("HSET", "hash", "mine", "1");
        _server.Call("RPUSH", "large", "mine");
        var before = _server.Contents();

        var code = await _server.ImportAsync($$$"""
            {"key":"text","value":"theirs"}
            {"key":"hash","type":"hash","value":{"theirs":"1"}}
            {{{LargeList}}}
            """);

        code.ShouldBe(0);
        _server.Kv.Output.ShouldBe("0 keys imported, 3 skipped\n  already exists: 3\n");
        _server.Contents().ShouldBe(before);
    }

    [Fact]
    public async Task Conditional_writes_run_on_the_leader_even_at_level_one()
    {
        List<string> commands = [];
        _server.BeforeCommand = words =>
        {
            commands.Add(string.Join(' ', words));
            return true;
        };

        await _server.ImportAsync("a:1,1\n", "--consistency", "one");

        commands.Where(static command => command.Split(' ') is ["CONSISTENCY", _, ..] or ["SET", ..])
            .ShouldBe(["CONSISTENCY One", "CONSISTENCY CONDITIONAL leader", "SET a:1 1 NX"]);
    }

    [Fact]
    public async Task Replace_overwrites_whole_keys_and_the_last_record_wins()
    {
        _server.Call("HSET", "old", "mine", "1");
        _server.Call("SET", "large", "mine", "EX", "100");

        await _server.ImportAsync(Mixed, "--replace");

        _server.Kv.Output.ShouldStartWith("3 keys imported, 6 skipped\n");
        _server.Kv.Output.ShouldContain("replaced by a later record of the same key: 1");
        _server.Contents().ShouldBe(
        [
            $"0 large list -1 [{string.Join(',', Enumerable.Range(0, 500))}]",
            "0 new string -1 second",
            "0 old hash -1 added=1",
        ]);
    }

    [Fact]
    public async Task The_report_counts_each_reason_and_a_lost_key_makes_the_exit_code_1()
    {
        _server.Call("SET", "old", "mine");

        (await _server.ImportAsync(Mixed, "--json")).ShouldBe(1);

        _server.Kv.Output.TrimEnd().ShouldBe("""
            {"imported":2,"skipped":7,"reasons":{"already exists":2,"already expired":1,
            "database not available on the target":1,"empty collection":1,"key longer than kv.limits.key":1,
            "value longer than kv.limits.value":1},"lostPendingEntries":0,"repeatedStreamIds":0,"unfinishedKeys":0,
            "dryRun":false,"expiredFields":0}
            """.ReplaceLineEndings(""));
        _server.Call("GET", "new").ToString().ShouldBe("first");
    }

    [Fact]
    public async Task A_field_whose_deadline_has_passed_is_counted()
    {
        (await _server.ImportAsync("""{"key":"a","type":"hash","value":[["f","v",1],["g","w"]]}""")).ShouldBe(0);

        _server.Kv.Output.ShouldBe("1 key imported, 0 skipped\n1 hash field had already expired\n");
    }

    [Theory]
    [InlineData("--db=1")]
    [InlineData("--format=jsonl")]
    [InlineData("--replace")]
    public async Task A_dry_run_writes_nothing_and_reports_the_same_counts(string option)
    {
        _server.Call("SET", "old", "mine");

        await _server.ImportAsync(Mixed, option, "--dry-run");
        var predicted = _server.Kv.Output;

        _server.Contents().ShouldBe(["0 old string -1 mine"]);
        await _server.ImportAsync(Mixed, option);
        predicted.ShouldBe(_server.Kv.Output.Replace("imported", "would be imported", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_terminal_shows_the_progress()
    {
        _server.Kv.Typed = "";

        await _server.ImportAsync("a:1,1\n");

        _server.Kv.Error.ShouldStartWith("\rchecking: 100 %");
    }

    [Theory]
    [InlineData("""{"key":"a","value":"1""", "invalid JSON at byte")]
    [InlineData("""{"key":"a","value":"1"} x""", "invalid JSON at byte 25")]
    [InlineData("{\"key\":\"a\",\"value\":\"\t\"}", "invalid JSON at byte 21")]
    [InlineData("""{"db":01,"key":"a","value":"1"}""", "invalid JSON at byte 8")]
    [InlineData("""{"key":"a"}""", "\"value\" is missing")]
    [InlineData("""{"key":"a","value":"1","ttl":5}""", "unknown property \"ttl\"")]
    [InlineData("""{"key":"a","value":"1","key":"b"}""", "\"key\" appears twice")]
    [InlineData("""{"key":"a","value":{"f":"1"}}""", "a collection needs a \"type\"")]
    [InlineData("""{"key":"a","value":{"base64":"!"}}""", "invalid base64")]
    [InlineData("""{"key":"a","value":"\ud800"}""", "not valid Unicode")]
    [InlineData("""{"key":"a","type":"hash","value":{"\ud800":"1"}}""", "not valid Unicode")]
    [InlineData("""{"key":"a","value":"1","expiresAt":1.5}""", "Unix time in milliseconds")]
    [InlineData("""{"key":"a","type":"zset","value":{"m":"nan"}}""", "a score must be")]
    [InlineData("""{"key":"a","type":"list","value":["1"],"more":true}""", "incomplete")]
    [InlineData("""{"key":"a","type":"stream","value":{"entries":[{"id":"0-0","fields":{"f":1}}]}}""", "not greater")]
    [InlineData("""{"end":true,"keys":2}""", "the export had 2 keys, but the file has 1")]
    [InlineData("""{"format":"kv-export","version":2}""", "only version 1")]
    public async Task A_damaged_line_is_refused_with_its_number_before_anything_is_written(string line, string cause)
    {
        (await _server.ImportAsync("""{"key":"good","value":"1"}""" + $"\r\n\r\n{line}\r\n")).ShouldBe(1);

        _server.Kv.Error.ShouldStartWith("kv: nothing was imported: standard input, line 3: ");
        _server.Kv.Error.ShouldContain(cause);
        _server.Contents().ShouldBeEmpty();
    }

    [Fact]
    public void Duplicates_are_counted_across_shares_and_within_each_database()
    {
        using var counter = new DuplicateCounter(hashesAtOnce: 100);
        for (var i = 0; i < 1000; i++)
            counter.Add(new RecordKey(i % 2, BitConverter.GetBytes(i / 2 % 450)));

        counter.Count().ShouldBe(100);
    }
}
