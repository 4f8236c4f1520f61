using Akka.Actor;
using Akka.Coordination;
using Akka.Event;
using KvStore.Client;

namespace KvStore.AkkaCoordination;

/// <summary>
/// Akka's lease on a <see cref="KvLock"/>. Get it from <see cref="LeaseProvider"/>. Operations run in the order of
/// their calls, because singletons and shards do not await a release before they acquire again.
/// </summary>
public sealed class KvStoreLease : Lease
{
    /// <summary>The HOCON section of the lease, for <c>use-lease</c> and <c>lease-implementation</c>.</summary>
    public const string ConfigPath = "akka.coordination.lease.kvstore";

    private readonly KvClient _client;
    private readonly LockRecord _record;
    private readonly ILoggingAdapter _log;
    private readonly ITimer _watch;

    // Guards the end of the queue. An operation stays queued for at most the operation timeout.
    private readonly Lock _gate = new();
    private Task _last = Task.CompletedTask;

    // Only the running operation writes these.
    private volatile KvLock? _held;
    private CancellationTokenRegistration _callback;
    private bool _isStopped;

    /// <summary>Called by <see cref="LeaseProvider"/>.</summary>
    public KvStoreLease(LeaseSettings settings, ExtendedActorSystem system)
        : base(settings)
    {
        ArgumentNullException.ThrowIfNull(settings);
        var (config, timeouts) = (settings.LeaseConfig, settings.TimeoutSettings);
        if (timeouts.HeartbeatInterval <= TimeSpan.Zero)
            throw new ArgumentException("heartbeat-interval must be positive", nameof(settings));
        var leases = SystemLeases.Of(system);
        _log = Logging.GetLogger(system, typeof(KvStoreLease));
        _client = leases.ClientFor(config.GetString("connection-string", ""));
        var key = config.GetString("key-prefix", "akka:lease:") + settings.LeaseName;
        _record = _client.CreateLockRecord(key, timeouts.HeartbeatTimeout, settings.OwnerName);
        _watch = _record.Time.CreateTimer(
            static self => ((KvStoreLease)self!).Watch(), this, timeouts.HeartbeatInterval, timeouts.HeartbeatInterval);
        leases.Add(this);
    }

    /// <summary>A number that is greater for every later holder; null unless the lease is held.</summary>
    public long? FencingToken => _held is { IsHeld: true } held ? held.FencingToken : null;

    /// <inheritdoc/>
    public override bool CheckLease() => _held is { IsHeld: true };

    /// <inheritdoc/>
    public override Task<bool> Acquire() => Enqueue("acquire", AcquireAsync);

    /// <inheritdoc/>
    public override Task<bool> Acquire(Action<Exception>? leaseLostCallback)
    {
        lock (_gate)
        {
            var acquired = Acquire();
            if (leaseLostCallback is not null)
                _last = SetCallbackAsync(acquired, leaseLostCallback);
            return acquired;
        }
    }

    /// <summary>Releases the lease. Returns true also if it was not held.</summary>
    /// <exception cref="LeaseException">The store did not confirm it. The lease is no longer renewed.</exception>
    public override Task<bool> Release() => Enqueue("release", async cancellation =>
    {
        // A singleton releases a lost lease before its actor has stopped, so others must still wait.
        if (await StopRenewingAsync().ConfigureAwait(false) is not { LossReason: not null })
            await _record.ReleaseAsync(cancellation).ConfigureAwait(false);
        return true;
    });

    /// <summary>Stops without a release: the resolver's lease must outlast the other side's decision.</summary>
    internal Task StopAsync() => Enqueue("stop", async _ =>
    {
        _isStopped = true;
        await _watch.DisposeAsync().ConfigureAwait(false);
        await StopRenewingAsync().ConfigureAwait(false);
        return true;
    });

    private async Task<bool> AcquireAsync(CancellationToken cancellation)
    {
        ObjectDisposedException.ThrowIf(_isStopped, this);
        if (CheckLease())
            return true;
        await StopRenewingAsync().ConfigureAwait(false);
        if (await _record.MayBeEvictedAsync(cancellation).ConfigureAwait(false))
        {
            throw new LeaseException(
                $"KvStore has an allkeys eviction policy, which could give the lease {Settings.LeaseName} two holders. "
                + "Set kv.limits.eviction to noeviction or to a volatile policy.");
        }
        var interval = Settings.TimeoutSettings.HeartbeatInterval;
        _held = await KvLock.TryAcquireAsync(_record, interval, _client.Closed, cancellation).ConfigureAwait(false);
        return _held is not null;
    }

    // Akka forbids the callback before the task of Acquire has completed.
    private async Task SetCallbackAsync(Task acquired, Action<Exception> callback)
    {
        await acquired.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        if (_held is not { } held)
            return;
        _callback.Unregister();
        _callback = held.Lost.Register(() =>
        {
            if (held.LossReason is { } reason)
                callback(new LeaseException($"Lost the lease {Settings.LeaseName}: {reason.Message}", reason));
        });
    }

    private async Task<KvLock?> StopRenewingAsync()
    {
        if (_held is not { } held)
            return null;
        await held.StopAsync().ConfigureAwait(false);
        (_held, _callback) = (null, default);
        return held;
    }

    // The resolver tries only once, so a dead holder must have been waited out before then.
    private void Watch()
    {
        lock (_gate)
        {
            if (_last.IsCompleted && !CheckLease())
                _last = WatchAsync();
        }
    }

    private async Task WatchAsync()
    {
        try
        {
            await RunAsync(Task.CompletedTask, "read", async cancellation =>
            {
                if (_held is { } lost)
                    await lost.StopAsync().ConfigureAwait(false);
                await _record.WatchAsync(cancellation).ConfigureAwait(false);
                return true;
            }).ConfigureAwait(false);
        }
        catch (LeaseException error)
        {
            _log.Debug("{0}", error.Message);
        }
    }

    private Task<bool> Enqueue(string verb, Func<CancellationToken, Task<bool>> operation)
    {
        lock (_gate)
        {
            var result = RunAsync(_last, verb, operation);
            _last = result;
            return result;
        }
    }

    // The task is never cancelled: the resolver would wait forever for its result.
    private async Task<bool> RunAsync(Task previous, string verb, Func<CancellationToken, Task<bool>> operation)
    {
        var limit = Settings.TimeoutSettings.OperationTimeout;
        using var timeout = new CancellationTokenSource(limit, _record.Time);
        // Yielding keeps the operation, and any callback that it causes, outside the lock.
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        try
        {
            return await operation(timeout.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException error)
        {
            throw new LeaseTimeoutException(
                $"Could not {verb} the lease {Settings.LeaseName} within {limit}. "
                + "Check that this process can log in to KvStore, and that most of its voters are reachable.",
                error);
        }
        catch (Exception error) when (error is KvException or ObjectDisposedException)
        {
            throw new LeaseException($"Could not {verb} the lease {Settings.LeaseName}: {error.Message}", error);
        }
    }
}
