using System.Collections.Concurrent;
using System.Diagnostics;

namespace KvStore.Client.Tests;

// A listener is global, and would trace the clients of other tests.
[CollectionDefinition(nameof(TracingTests), DisableParallelization = true)]
public sealed class TracingRunsAlone;

[Collection(nameof(TracingTests))]
public sealed class TracingTests : IDisposable
{
    private const string Ok = "+OK\r\n";

    private readonly ConcurrentQueue<Activity> _spans = new();
    private readonly FakeNode _node = new(static _ => Ok);
    private readonly ActivityListener _listener;

    public TracingTests()
    {
        _listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == KvClient.ActivitySourceName,
            Sample = static (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = _spans.Enqueue,
        };
        ActivitySource.AddActivityListener(_listener);
    }

    public void Dispose()
    {
        _listener.Dispose();
        _node.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_command_has_one_span_with_its_name_database_and_node(bool discovers)
    {
        await using var client = new KvClient(new KvClientOptions
        {
            Endpoints = [_node.Endpoint], Database = 2, Password = "secret", DiscoversNodes = discovers,
        });
        await client.SetAsync("secret", "secret");
        var span = _spans.ShouldHaveSingleItem();
        span.Kind.ShouldBe(ActivityKind.Client);
        TextOf(span).ShouldBe("SET Unset db.system.name=redis db.operation.name=SET db.namespace=2 "
            + $"server.address=127.0.0.1 server.port={_node.Endpoint.Port}");
    }

    [Fact]
    public async Task Pipelined_commands_are_children_of_the_callers_span_and_keep_their_order()
    {
        using var parent = new Activity("request").Start();
        await using var client = new KvClient($"{_node.Endpoint}");
        await Task.WhenAll(client.SetAsync("a", 1), client.SetAsync("b", 2), client.GetAsync("a"));
        _spans.Select(static span => span.ParentSpanId).ShouldBe(Enumerable.Repeat(parent.SpanId, 3));
        _node.Received.ShouldBe(["SET a 1", "SET b 2", "GET a"]);
    }

    [Theory]
    [InlineData("GET", "WRONGTYPE secret", "WRONGTYPE", "WRONGTYPE")]
    [InlineData("EVAL", "SECRET of a script", null, "_OTHER")]
    [InlineData("AUTH secret", "ERR unknown command 'AUTH secret'", "ERR", "ERR")]
    public async Task An_error_is_recorded_without_its_text(string name, string error, string? code, string type)
    {
        _node.Answer = _ => $"-{error}\r\n";
        await using var connection = await KvConnection.OpenAsync(_node.Endpoint);
        await Should.ThrowAsync<KvErrorException>(() => connection.ExecuteAsync(name, "secret"));
        var span = _spans.ShouldHaveSingleItem();
        span.Status.ShouldBe(ActivityStatusCode.Error);
        span.GetTagItem("db.response.status_code").ShouldBe(code);
        span.GetTagItem("error.type").ShouldBe(type);
        span.Events.ShouldBeEmpty();
        TextOf(span).ShouldNotContain("secret", Case.Insensitive);
    }

    [Theory]
    [InlineData("INCR", ":1", "MULTI INCR", null)]
    [InlineData("DECR", "-WRONGTYPE secret", "MULTI", "WRONGTYPE")]
    public async Task A_transaction_is_one_span(string second, string reply, string name, string? error)
    {
        _node.Answer = request => request == "EXEC" ? $"*2\r\n:1\r\n{reply}\r\n" : Ok;
        await using var client = new KvClient($"{_node.Endpoint}");
        await using var transaction = client.CreateTransaction();
        _ = transaction.ExecuteAsync("INCR", "a");
        _ = transaction.ExecuteAsync(second, "b");
        (await transaction.CommitAsync()).ShouldBeTrue();
        var span = _spans.ShouldHaveSingleItem();
        span.DisplayName.ShouldBe(name);
        span.GetTagItem("db.operation.batch.size").ShouldBe(2);
        span.GetTagItem("server.port").ShouldBe(_node.Endpoint.Port);
        span.GetTagItem("error.type").ShouldBe(error);
    }

    [Fact]
    public async Task A_read_that_fails_over_has_one_span_with_the_last_node()
    {
        using var lost = new FakeNode(static _ => FakeNode.Hangup);
        await using var client = new KvClient($"{lost.Endpoint},{_node.Endpoint},prefersLeader=false");
        await client.GetAsync("a");
        lost.Received.ShouldContain("GET a");
        _spans.ShouldHaveSingleItem().GetTagItem("server.port").ShouldBe(_node.Endpoint.Port);
    }

    [Fact]
    public async Task A_blocking_command_that_loses_its_reply_records_the_exceptions_type()
    {
        _node.Answer = static _ => FakeNode.Hangup;
        await using var client = new KvClient($"{_node.Endpoint}");
        await Should.ThrowAsync<KvReplyLostException>(() => client.ExecuteAsync("BLPOP", "jobs", 0));
        _spans.ShouldHaveSingleItem().GetTagItem("error.type").ShouldBe(typeof(KvReplyLostException).FullName);
    }

    [Fact]
    public async Task A_null_argument_throws_at_the_call_as_without_a_listener()
    {
        await using var client = new KvClient($"{_node.Endpoint}");
        Should.Throw<ArgumentNullException>(() => { _ = client.GetAsync(default(KvValue)); });
    }

    private static string TextOf(Activity span) => $"{span.DisplayName} {span.Status}{span.StatusDescription} "
        + string.Join(' ', span.TagObjects.Select(static tag => $"{tag.Key}={tag.Value}"));
}
