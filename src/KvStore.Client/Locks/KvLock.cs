namespace KvStore.Client;

/// <summary>
/// An acquired lock, which renews itself until it is disposed or lost. A lost lock stays lost. Thread-safe.
/// </summary>
public sealed class KvLock : IAsyncDisposable
{
    /// <summary>The holder uses this share of the duration. The rest allows for clock drift and stopping.</summary>
    private const double UsableShare = 0.9;

    private const int RenewalsPerDuration = 5;

    /// <summary>How often a waiting contender reads the key, and a failed renewal is repeated.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(200);

    private readonly LockRecord _record;
    private readonly ITimer _deadline;
    private readonly Task _renewing;

    // Also guards the fields below. It is never disposed, so that its token stays usable.
    private readonly CancellationTokenSource _lost = new();
    private long _sentAt;
    private bool _hasEnded;
    private KvException? _renewalError;
    private Task? _release;

    private KvLock(LockRecord record, (long Token, long SentAt) write, TimeSpan interval, CancellationToken closed)
    {
        (_record, FencingToken, _sentAt) = (record, write.Token, write.SentAt);
        _deadline = record.Time.CreateTimer(
            static self => ((KvLock)self!).OnDeadline(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        OnDeadline();
        _renewing = RenewAsync(interval, closed);
    }

    /// <summary>
    /// A number that is greater for every later holder. Have the protected resource reject tokens below the greatest
    /// that it has seen, because a process can be paused between a check and its work.
    /// </summary>
    public long FencingToken { get; }

    /// <summary>Cancelled when the lock may be lost, or is released. Its callbacks must not block.</summary>
    public CancellationToken Lost => _lost.Token;

    /// <summary>
    /// Whether the lock is certainly held. It reads the clock, so after a pause it is false even before a timer has
    /// cancelled <see cref="Lost"/>.
    /// </summary>
    public bool IsHeld
    {
        get
        {
            lock (_lost)
                return !_hasEnded && TimeLeft > TimeSpan.Zero;
        }
    }

    /// <summary>The reason why <see cref="Lost"/> was cancelled; null before that, and after a release.</summary>
    public Exception? LossReason { get; private set; }

    private TimeSpan TimeLeft => (_record.Duration * UsableShare) - _record.Time.GetElapsedTime(_sentAt);

    /// <summary>Releases the lock. If the store is unreachable, the next holder waits out the duration.</summary>
    public ValueTask DisposeAsync()
    {
        End(reason: null);
        lock (_lost)
            return new(_release ??= ReleaseAsync());
    }

    /// <summary>Makes one attempt. The record belongs to the lock until <see cref="StopAsync"/> completes.</summary>
    internal static async Task<KvLock?> TryAcquireAsync(
        LockRecord record, TimeSpan interval, CancellationToken closed, CancellationToken cancellation) =>
        await record.TryAcquireAsync(cancellation).ConfigureAwait(false) is { } write
            ? new KvLock(record, write, interval, closed)
            : null;

    /// <summary>Waits out a dead holder. Returns null for a live one, unless it waits for that too.</summary>
    internal static async Task<KvLock?> AcquireAsync(
        LockRecord record, bool waitsForRelease, CancellationToken closed, CancellationToken cancellation)
    {
        var interval = record.Duration / RenewalsPerDuration;
        try
        {
            string? first = null;
            while (true)
            {
                if (await TryAcquireAsync(record, interval, closed, cancellation).ConfigureAwait(false) is { } held)
                    return held;
                first ??= record.Value;
                if (!waitsForRelease && (record.Value != first || record.HolderDuration is null))
                    return null;
                await Task.Delay(RetryInterval, record.Time, cancellation).ConfigureAwait(false);
            }
        }
        catch (Exception error) when (error is KvException or OperationCanceledException)
        {
            // The last write may have been applied.
            _ = record.TryReleaseAsync();
            throw;
        }
    }

    /// <summary>Stops renewing, and leaves the key as it is.</summary>
    internal Task StopAsync()
    {
        End(reason: null);
        return _renewing;
    }

    private async Task ReleaseAsync()
    {
        await _renewing.ConfigureAwait(false);
        await _record.TryReleaseAsync().ConfigureAwait(false);
    }

    private async Task RenewAsync(TimeSpan interval, CancellationToken closed)
    {
        var closing = closed.Register(() => End(new ObjectDisposedException(nameof(KvClient))));
        try
        {
            while (true)
            {
                var wait = _renewalError is null ? interval - _record.Time.GetElapsedTime(_sentAt) : RetryInterval;
                await Task.Delay(wait > TimeSpan.Zero ? wait : TimeSpan.Zero, _record.Time, Lost).ConfigureAwait(false);
                await RenewOnceAsync().ConfigureAwait(false);
            }
        }
        catch (Exception error)
        {
            End(error);
            closing.Unregister();
        }
    }

    private async Task RenewOnceAsync()
    {
        try
        {
            var sentAt = await _record.RenewAsync(Lost).ConfigureAwait(false)
                ?? throw new InvalidOperationException("the lock's key was deleted or overwritten");
            lock (_lost)
            {
                // A late reply must not revive a lock that IsHeld may have reported as lost.
                if (IsHeld)
                {
                    (_sentAt, _renewalError) = (sentAt, null);
                    return;
                }
            }
            End(reason: null);
        }
        catch (KvException error)
        {
            lock (_lost)
                _renewalError = error;
        }
    }

    private void OnDeadline()
    {
        lock (_lost)
        {
            if (!_hasEnded && TimeLeft is { Ticks: > 0 } left)
            {
                // Timers round down to milliseconds.
                var due = TimeSpan.FromMilliseconds(Math.Ceiling(left.TotalMilliseconds));
                _deadline.Change(due, Timeout.InfiniteTimeSpan);
                return;
            }
        }
        End(reason: null);
    }

    private void End(Exception? reason)
    {
        lock (_lost)
        {
            if (_hasEnded)
                return;
            LossReason = IsHeld ? reason : new TimeoutException("the lock was not renewed in time", _renewalError);
            _hasEnded = true;
        }
        _deadline.Dispose();
        try
        {
            _lost.Cancel();
        }
        catch (AggregateException)
        {
            // All callbacks have run. On a timer's thread, the exception of one would end the process.
        }
    }
}
