using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace KvStore.Client.Tests;

public sealed class ResumingTests
{
    [Theory]
    [InlineData(FakeNode.Hangup)]
    [InlineData("-RESUME the leader was lost\r\n")]
    public async Task An_unanswered_command_goes_to_the_next_node_in_its_session_and_that_is_logged(string loss)
    {
        using var first = Node(request => request == "INCRBY lost 1" ? loss : ":1\r\n");
        using var second = Node(static _ => ":7\r\n");
        using var log = new LogLines();
        await using var services = new ServiceCollection()
            .AddLogging(logging => logging.AddProvider(log))
            .AddKvStoreClient($"{first.Endpoint},{second.Endpoint},prefersLeader=false")
            .BuildServiceProvider();
        var client = services.GetRequiredService<KvClient>();
        await client.IncrementAsync("answered");

        (await client.IncrementAsync("lost")).ShouldBe(7);

        second.Received[0].ShouldStartWith($"{first.Received[0]} 1 1 ");
        second.Received.Skip(1).ShouldBe(["INCRBY lost 1"]);
        log.Lines.ShouldHaveSingleItem().ShouldStartWith($"Lost the connection to {first.Endpoint}");
    }

    [Theory]
    [InlineData(":0\r\n", HealthStatus.Healthy)]
    [InlineData("-NOPERM no access\r\n", HealthStatus.Healthy)]
    [InlineData("-NOLEADER none\r\n", HealthStatus.Unhealthy)]
    public async Task The_health_check_needs_more_than_an_answer_to_PING(string reply, HealthStatus status)
    {
        using var node = Node(_ => reply);
        await using var services = new ServiceCollection().AddLogging().AddKvStoreClient($"{node.Endpoint}")
            .AddHealthChecks().AddKvStoreHealthCheck().Services.BuildServiceProvider();

        (await services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status.ShouldBe(status);
    }

    [Theory]
    [InlineData("Kv=redis://:a%2Cb@n1:1,n2:2?resumesSessions=false")]
    [InlineData("Kv:endpoints=n1:1,n2:2", "Kv:Password=a,b", "Kv:ResumesSessions=False")]
    [InlineData("Kv:Endpoints:0=n1:1", "Kv:Endpoints:1=n2:2", "Kv:Password=a,b", "Kv:ResumesSessions=False")]
    public async Task The_options_come_from_the_configuration(params string[] settings)
    {
        var section = new ConfigurationBuilder().AddCommandLine(settings).Build().GetSection("Kv");
        await using var services = new ServiceCollection().AddKvStoreClient(section).BuildServiceProvider();

        var options = services.GetRequiredService<KvClient>().Options;

        (string.Join(',', options.Endpoints), options.Password, options.ResumesSessions)
            .ShouldBe(("n1:1,n2:2", "a,b", false));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_connection_that_has_been_quiet_for_long_keeps_its_node_and_can_still_resume(bool isBlocked)
    {
        var pops = 0;
        using var arrived = new SemaphoreSlim(0);
        using var lost = new SemaphoreSlim(0);
        using var node = Node(request =>
        {
            if (!request.StartsWith("BLPOP", StringComparison.Ordinal) || Interlocked.Increment(ref pops) > 1)
                return "_\r\n";
            arrived.Release();
            lost.Wait();
            return "-RESUME the leader was lost\r\n";
        });
        var time = new VirtualTime();
        await using var client = new KvClient(new KvClientOptions { Endpoints = { node.Endpoint }, Time = time });
        var nodes = new ClientNodes(client, isShared: false);
        await using var stream = new ResumingStream(node.Endpoint, client.Options, nodes);
        var reading = stream.ReadRepliesAsync();
        SpinWait.SpinUntil(() => !stream.IsRecovering, TimeSpan.FromMinutes(1)).ShouldBeTrue();

        time.Advance(TimeSpan.FromMinutes(isBlocked ? 0 : 1));
        await stream.WriteAsync("*3\r\n$5\r\nBLPOP\r\n$1\r\nq\r\n$1\r\n0\r\n"u8.ToArray());
        await arrived.WaitAsync();
        time.Advance(TimeSpan.FromMinutes(isBlocked ? 1 : 0));

        lost.Release();

        (await reading).ToArray().ShouldBe([.. "_\r\n"u8]);
        stream.Moves.ShouldBe(2);
    }

    // It knows no command of the session yet.
    private static FakeNode Node(Func<string, string> answer) => new(request => request.Split(' ')[0] switch
    {
        "KVRESUME" => ":0\r\n",
        "KVACK" => "",
        _ => answer(request),
    })
    {
        TakesSessions = true,
    };

    private sealed class LogLines : ILoggerProvider, ILogger
    {
        public List<string> Lines { get; } = [];

        public ILogger CreateLogger(string categoryName) => this;

        public bool IsEnabled(LogLevel logLevel) => true;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter) => Lines.Add(formatter(state, exception));

        public void Dispose()
        {
        }
    }
}
