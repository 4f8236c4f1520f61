using System.Collections.Concurrent;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace KvStore.Hosting.Tests;

public sealed class ApplicationTests
{
    private readonly ConcurrentQueue<string> _lines = new();

    [Fact]
    public async Task Applications_share_a_cache_and_use_it_until_they_have_stopped()
    {
        using var first = Build("Name=a");
        await first.StartAsync();
        var seed = first.Services.GetRequiredService<KvNode>().PeerAddress.Replace("127.0.0.1", "localhost");
        // Without a third, the first would have no majority once the second has stopped.
        using var third = Build("Name=c", "PeerPort=0", $"Seeds={seed}");
        await third.StartAsync();
        await third.Services.GetRequiredService<KvNode>().WaitUntilReadyAsync();
        using var second = Build("Name=b", "PeerPort=0", $"Seeds={seed}");
        (await HealthOfAsync(second)).ShouldBe(HealthStatus.Unhealthy);

        await second.StartAsync();
        await second.Services.GetRequiredService<KvNode>().WaitUntilReadyAsync();
        (await HealthOfAsync(second)).ShouldBe(HealthStatus.Healthy);
        await second.StopAsync();

        (await first.Services.GetRequiredService<IDistributedCache>().GetStringAsync("last")).ShouldBe("b");
        (await HealthOfAsync(second)).ShouldBe(HealthStatus.Unhealthy);
        _lines.ShouldContain(static line => line.StartsWith("KvStore Information b: gateway listens on"));
    }

    [Fact]
    public async Task A_crashed_test_node_recovers_from_an_unclean_log()
    {
        using var logs = new LoggerFactory([new FailingLogger(_lines, "")]);
        await using var cluster = await KvTestCluster.StartAsync(1, node => node.LoggerFactory = logs);
        await cluster[0].Client.SetAsync("k", "v");

        await cluster.CrashAsync(cluster[0]);
        await cluster.RestartAsync(cluster[0]);

        (await cluster[0].Client.ExistsAsync("k")).ShouldBeTrue();
        await cluster.StopAsync(cluster[0]);
        _lines.ShouldContain(static line => line.Contains("last shutdown was not clean"));
    }

    [Theory]
    [InlineData("DataFoldr=x", "DataFoldr")]
    [InlineData("PeerPort=many", "PeerPort")]
    [InlineData("Seeds:0=nowhere", "'nowhere'")]
    public async Task A_wrong_configuration_fails_the_start_of_the_application(string setting, string cause)
    {
        using var host = Build(setting);

        (await Should.ThrowAsync<KvNodeException>(host.StartAsync())).Message.ShouldContain(cause);
    }

    [Fact]
    public void A_later_section_counts_and_a_container_can_be_disposed_synchronously()
    {
        var section = new ConfigurationBuilder().AddCommandLine(["--Name=test", "--PeerPort=1"]).Build();
        var services = new ServiceCollection().AddKvStoreNode(configure: static node => node.PeerPort = 0)
            .AddKvStoreNode(section).BuildServiceProvider();
        var options = services.GetRequiredService<IOptions<KvNodeOptions>>().Value;
        services.GetRequiredService<KvClient>();

        (options.Name, options.PeerPort).ShouldBe(("test", 0));
        Should.NotThrow(services.Dispose);
    }

    private static async Task<HealthStatus> HealthOfAsync(IHost host) =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status;

    private IHost Build(params string[] settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Configuration.AddCommandLine([.. settings.Select(static setting => $"--KvStore:{setting}")]);
        builder.Logging.AddProvider(new FailingLogger(_lines, ""));
        builder.Services.AddHostedService<LastWriter>().AddKvStoreCache();
        builder.AddKvStoreNode(static options => options.InMemory = true);
        return builder.Build();
    }

    private sealed class LastWriter(IDistributedCache cache, KvNode node) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) =>
            cache.SetStringAsync("last", node.Name, cancellationToken);
    }

    /// <summary>Throws after it has recorded a node's line, as the logger of a finished xUnit test does.</summary>
    private sealed class FailingLogger(ConcurrentQueue<string> lines, string category) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => new FailingLogger(lines, categoryName);

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            lines.Enqueue($"{category} {logLevel} {formatter(state, exception)}");
            if (category == "KvStore")
                throw new InvalidOperationException("no test is active");
        }

        public void Dispose()
        {
        }
    }
}
