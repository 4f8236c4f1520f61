using System.Text.Json.Nodes;
using KvStore.Cli.Doctor;
using KvStore.Commands.Views.Health;
using KvStore.Serving.Views;
using KvStore.Serving.Views.Health;

namespace KvStore.Cli.Tests;

public sealed class DoctorTests
{
    private const string Hello = "%1\r\n+server\r\n+redis\r\n";

    private static readonly Concern Advice = new("memory", "no limit", "set one") { IsAdvice = true };

    private readonly KvRun _kv = new();

    [Fact]
    public async Task Advice_of_all_nodes_is_printed_once_and_is_no_failure()
    {
        (await RunAsync(Info("n1", Advice), Bulk(Info("n2", Advice)))).ShouldBe(0);
        _kv.Output.ShouldBe(
            "advice:  no limit\n   from: all nodes\n remedy: set one\n\nchecked 2 nodes: no problems\n");
    }

    [Fact]
    public async Task A_problem_of_another_node_comes_first_and_fails_the_check()
    {
        var full = new Concern("disk", "full: a=\"b\",\nc", "free it");
        (await RunAsync(Info("n1", Advice), Bulk(Info("n2", full)), "--json")).ShouldBe(1);
        var first = JsonNode.Parse(_kv.Output)!["findings"]![0]!;
        $"{first["level"]}|{first["check"]}|{first["problem"]}|{first["from"]![0]}"
            .ShouldBe("problem|disk|full: a=\"b\", c|n2");
    }

    [Theory]
    [InlineData("-TIMEOUT no reply\r\n", "n2 was not checked: TIMEOUT")]
    [InlineData("-LOADING\r\n", "n1 is loading or a spare")]
    [InlineData(null, "n2 was not checked")]
    [InlineData("+node_name:n2\r\n", "too old")]
    public async Task A_node_that_cannot_be_checked_is_a_problem(string? reply, string problem)
    {
        (await RunAsync(Info("n1"), reply)).ShouldBe(1);
        _kv.Output.ShouldContain(problem);
        _kv.Output.ShouldEndWith("checked 1 of 2 nodes: 1 problem\n");
    }

    [Fact]
    public async Task An_absent_node_is_reported_once()
    {
        await RunAsync(Info("n1", new Concern(Concern.AbsentNode, "n2 is away", "start it", Target: "n2")), "-ERR\r\n");
        _kv.Output.ShouldBe("PROBLEM: n2 is away\n   from: n1\n remedy: start it\n\nchecked 1 of 2 nodes: 1 problem\n");
    }

    [Fact]
    public async Task A_missing_permission_or_another_server_is_an_error_and_no_finding()
    {
        (await RunAsync(Info("n1"), "-NOPERM not you\r\n")).ShouldBe(1);
        _kv.Error.ShouldContain("NOPERM not you");
        _kv.Output.ShouldBeEmpty();
        (await RunAsync("redis_version:7.0.15", second: null)).ShouldBe(1);
        _kv.Error.ShouldContain("is not a KvStore node");
    }

    [Theory]
    [InlineData("kv.limits.memory:1", "kv.limits.memory:2", "kv.limits.memory differs: 1 on n1; 2 on n2")]
    [InlineData("kv.limits.memory:1", "kv.limits.memory:2\ngroup:g2", null)]
    [InlineData("kv.limits.key:1", "kv.limits.key:2\ngroup:g2", "kv.limits.key differs: 1 on n1; 2 on n2")]
    [InlineData("kv.consistency.wait-for-copy:yes", "kv.consistency.wait-for-copy:no",
        "kv.consistency.wait-for-copy differs: yes on n1; no on n2")]
    [InlineData("kv.consistency.wait-for-copy:yes", "kv.consistency.wait-for-copy:no\ngroup:g2", null)]
    [InlineData("kv.bloom.capacity:1", "kv.bloom.capacity:2", "kv.bloom.capacity differs: 1 on n1; 2 on n2")]
    [InlineData("kvstore_version:1", "kvstore_version:2", "the nodes run different versions: 1 on n1; 2 on n2")]
    [InlineData("protocol_newest:1", "protocol_newest:2", "the nodes support different protocols: 1 on n1; 2 on n2")]
    [InlineData("protocol_newest:2\nprotocol_active:1", "", "protocol 1 is active, although the nodes support 2")]
    [InlineData("protocol_newest:2", "", null)]
    public void Nodes_are_compared_in_the_fields_that_they_have(string first, string second, string? problem) =>
        ProblemOf(Report("n1", first), Report("n2", second)).ShouldBe(problem);

    [Theory]
    [InlineData(1000, 0, 0, null)]
    [InlineData(3000, 0, 0, "the clock of n1 is 3 s ahead of that of n3")]
    [InlineData(-3000, 0, 0, "the clock of n1 is 3 s behind that of n2")]
    [InlineData(9000, 9000, 9000, null)]
    [InlineData(9000, 0, 9000, null)]
    public void A_wrong_clock_is_told_from_a_late_reply(long wallMs, long askedMs, long answeredMs, string? problem) =>
        ProblemOf(
            Report("n1", $"wall_clock_ms:{wallMs}") with { AskedMs = askedMs, AnsweredMs = answeredMs },
            Report("n2", "wall_clock_ms:0"),
            Report("n3", "wall_clock_ms:0")).ShouldBe(problem);

    private static string? ProblemOf(params NodeReport[] nodes) => Comparisons.All(nodes).SingleOrDefault()?.Problem;

    private static NodeReport Report(string name, string fields) => new(new($"node_name:{name}\n{fields}"), 0, 0);

    private static string Bulk(string text) => $"${text.Length}\r\n{text}\r\n";

    private static string Info(string name, params Concern[] concerns)
    {
        var info = new InfoText();
        ConcernFields.Write(info, concerns);
        return $"node_name:{name}\r\nkvstore_version:1\r\nwall_clock_ms:0\r\n{info}";
    }

    private async Task<int> RunAsync(string first, string? second, params string[] options)
    {
        static string Member(int n) => $"*6\r\n+name\r\n+n{n}\r\n+address\r\n+a{n}\r\n+reachable\r\n:1\r\n";
        using var server = new ScriptedServer(
            [Hello + Bulk(first), $"*4\r\n+self\r\n+a1\r\n+members\r\n*2\r\n{Member(1)}{Member(2)}"],
            [second is null ? null : Hello + second]);
        return await _kv.RunAsync(["doctor", "--at", server.Port, .. options]);
    }
}
