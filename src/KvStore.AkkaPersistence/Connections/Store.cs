using Akka.Actor;
using Akka.Configuration;
using Akka.DependencyInjection;
using Akka.Event;
using KvStore.Client;

namespace KvStore.AkkaPersistence;

/// <summary>
/// Runs a plugin's commands at <c>linearizable</c>, and repeats them through failures, so each must be idempotent.
/// Concurrent writes are pipelined on one connection, and share rounds of consensus. Reads have their own, because the
/// replies of a pipeline that writes are replicated with its commit.
/// </summary>
internal sealed class Store : IDisposable
{
    /// <summary>We give up just before Akka's circuit breaker does, because its error has no cause.</summary>
    private const double ShareOfCallTimeout = 0.9;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(100);

    /// <summary>Short, because the store may be waiting for other copies of the application to start.</summary>
    private static readonly TimeSpan StartupWait = TimeSpan.FromSeconds(3);

    private readonly KvClient? _ownClient;
    private readonly Link _reads;
    private readonly Link _writes;
    private readonly TimeSpan _timeout;

    public Store(ActorSystem system, Config plugin)
    {
        var config = plugin.WithFallback(Defaults.Config.GetConfig(Defaults.JournalPath));
        Keys = new KeyLayout(config.GetString("key-prefix", ""));
        _timeout = config.GetTimeSpan("circuit-breaker.call-timeout") * ShareOfCallTimeout;
        Log = Logging.GetLogger(system, "KvStore.AkkaPersistence");
        if (config.GetString("connection-string") is { Length: > 0 } servers)
            _ownClient = new KvClient(servers);
        var client = _ownClient ?? FindClient(system);
        var requirements = new StoreRequirements(Keys, Log);
        (_reads, _writes) = (new(client, requirements.PrepareAsync), new(client, requirements.PrepareAsync));
    }

    public KeyLayout Keys { get; }

    public ILoggingAdapter Log { get; }

    /// <summary>Throws if the store answers and is unsuitable. Otherwise its first use checks it.</summary>
    public async Task CheckIfAvailableAsync()
    {
        using var deadline = new CancellationTokenSource(StartupWait);
        try
        {
            await _reads.GetAsync(deadline.Token).ConfigureAwait(false);
        }
        catch (Exception error) when (error is OperationCanceledException || IsTransient(error))
        {
            // The application may start before its store.
        }
    }

    public Task<Reply> WriteAsync(
        KvScript script, KvValue[] keys, KvValue[] arguments, CancellationToken cancellation) =>
        RunAsync(_writes, (to, token) => to.EvaluateAsync(script, keys, arguments, token), cancellation);

    public Task<Reply> ReadAsync(
        KvScript script, KvValue[] keys, KvValue[] arguments, CancellationToken cancellation = default) =>
        ReadAsync(["EVAL_RO", script.Text, keys.Length, .. keys, .. arguments], cancellation);

    /// <summary>Runs a plain read, which a follower can answer. Nil counts as 0.</summary>
    public async Task<long> ReadNumberAsync(KvValue[] command, CancellationToken cancellation = default) =>
        (await ReadAsync(command, cancellation).ConfigureAwait(false)).Value is { IsNull: false } n ? (long)n : 0;

    public void Dispose()
    {
        _reads.Dispose();
        _writes.Dispose();
        _ownClient?.Dispose();
    }

    private static KvClient FindClient(ActorSystem system)
    {
        // Without the setup, DependencyResolver.For throws.
        var hasServices = system.Settings.Setup.Get<DependencyResolverSetup>().HasValue;
        return (hasServices ? DependencyResolver.For(system).Resolver.GetService<KvClient>() : null)
            ?? throw new ConfigurationException(
                "KvStore persistence has no store. Set its connection-string, or register a KvClient with "
                + "AddKvStoreNode, AddKvStoreClient or WithKvStore.");
    }

    private static bool IsTransient(Exception error) => NeedsAnotherNode(error)
        || error is KvErrorException { Code: "BUSY" or "CLUSTERDOWN" or "TRYAGAIN" or "UNAVAILABLE" };

    private static bool NeedsAnotherNode(Exception error) => error switch
    {
        KvErrorException { Code: "ERR" } => error.Message.Contains("have been applied", StringComparison.Ordinal),
        KvErrorException refusal => refusal.Code
            is "LOADING" or "MISCONF" or "NOLEADER" or "NOQUORUM" or "NOREPLICAS" or "READONLY" or "TIMEOUT",
        _ => error is KvConnectionException or KvReplyLostException,
    };

    private Task<Reply> ReadAsync(KvValue[] command, CancellationToken cancellation) =>
        RunAsync(_reads, (to, token) => to.ExecuteAsync(command, token), cancellation);

    private async Task<Reply> RunAsync(
        Link link, Func<KvConnection, CancellationToken, Task<Reply>> send, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(_timeout);
        Exception? cause = null;
        while (true)
        {
            KvConnection? connection = null;
            try
            {
                if (cause is not null)
                    await Task.Delay(RetryPause, deadline.Token).ConfigureAwait(false);
                connection = await link.GetAsync(deadline.Token).ConfigureAwait(false);
                return await send(connection, deadline.Token).ConfigureAwait(false);
            }
            catch (KvException error) when (IsTransient(error))
            {
                cause = error;
                if (connection is not null && NeedsAnotherNode(error))
                    link.Drop(connection);
            }
            catch (KvErrorException error) when (error.Code == "CROSSSLOT")
            {
                throw new ConfigurationException(
                    $"The store has several groups, so tagged events need a pin. Run: kv shards pin '{Keys.Prefix}'",
                    error);
            }
            catch (OperationCanceledException) when (deadline.IsCancellationRequested)
            {
                // A node without a majority may take longer to say so than our timeout.
                if (connection is not null && !cancellation.IsCancellationRequested)
                    link.Drop(connection);
                throw new TimeoutException(
                    $"KvStore did not succeed within circuit-breaker.call-timeout: {cause?.Message ?? "no reply"}",
                    cause);
            }
        }
    }
}
