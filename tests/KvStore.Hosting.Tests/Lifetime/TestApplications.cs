using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace KvStore.Hosting.Tests.Lifetime;

/// <summary>Builds hosts that share a temporary content root and a log.</summary>
internal sealed class TestApplications : ILoggerProvider, ILogger
{
    public string Root { get; } = Directory.CreateTempSubdirectory("kvstore é ").FullName;

    public ConcurrentQueue<string> Lines { get; } = new();

    public IHost Build(Action<IServiceCollection> add)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { ContentRootPath = Root });
        builder.Logging.AddProvider(this);
        add(builder.Services);
        return builder.Build();
    }

    public IHost WithNode(Action<KvNodeOptions>? node = null, Action<HostOptions>? limits = null) =>
        Build(services => services.AddKvStoreNode(configure: node).Configure(limits ?? (static _ => { })));

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter) => Lines.Enqueue(formatter(state, exception));

    public void Dispose() => Directory.Delete(Root, recursive: true);
}
