namespace KvStore.Client;

/// <content>Locks that renew themselves.</content>
public sealed partial class KvClient
{
    private static readonly TimeSpan DefaultLockDuration = TimeSpan.FromSeconds(30);

    /// <summary>A renewal must leave a silent node while there is still time to reach another.</summary>
    private static readonly TimeSpan LockReplyTimeout = TimeSpan.FromSeconds(3);

    private readonly LockSightings _lockSightings = new();

    // All locks share this client, so that no renewal waits behind the application's commands. Guarded by _gate.
    private KvClient? _lockClient;

    /// <summary>Cancelled when this client is disposed.</summary>
    internal CancellationToken Closed => _disposed.Token;

    /// <summary>Waits for a lock, which then renews itself. It always uses level linearizable.</summary>
    /// <param name="key">The lock's key.</param>
    /// <param name="duration">How long others wait if this holder dies: 1 s to 1 day, and 30 s by default.</param>
    /// <param name="cancellation">Ends the waiting. It has no effect on an acquired lock.</param>
    /// <exception cref="KvException">The store is unavailable, or refuses a command.</exception>
    public async Task<KvLock> AcquireLockAsync(
        KvValue key, TimeSpan? duration = null, CancellationToken cancellation = default) =>
        (await KvLock.AcquireAsync(CreateLockRecord(key, duration), waitsForRelease: true, Closed, cancellation)
            .ConfigureAwait(false))!;

    /// <summary>
    /// Acquires a lock that renews itself, or returns null if a live holder has it. To tell a live holder from a dead
    /// one, it waits for that holder's next renewal, or for the end of its duration.
    /// </summary>
    /// <inheritdoc cref="AcquireLockAsync"/>
    public Task<KvLock?> TryAcquireLockAsync(
        KvValue key, TimeSpan? duration = null, CancellationToken cancellation = default) =>
        KvLock.AcquireAsync(CreateLockRecord(key, duration), waitsForRelease: false, Closed, cancellation);

    internal LockRecord CreateLockRecord(KvValue key, TimeSpan? duration, string? owner = null)
    {
        if (duration is { TotalSeconds: < 1 } or { TotalDays: > 1 })
            throw new ArgumentOutOfRangeException(nameof(duration), duration, "a lock must last 1 second to 1 day");
        return new(SendForLockAsync, Time, key, duration ?? DefaultLockDuration, owner ?? _options.Name)
        {
            Sightings = _lockSightings,
        };
    }

    private Task<KvValue> SendForLockAsync(KvValue[] command, CancellationToken cancellation)
    {
        KvClient client;
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_disposed.IsCancellationRequested, this);
            client = _lockClient ??= new KvClient(LockOptions());
        }
        return client.RouteAsync(command, to => to.SendOrMoveOnAsync(command, cancellation)).WaitAsync(cancellation);
    }

    // Other commands stay at a node without a majority, to keep their order. Those of locks need no order.
    private async Task<KvValue> SendOrMoveOnAsync(KvValue[] command, CancellationToken cancellation)
    {
        var connection = _connection;
        try
        {
            var reply = await SendHereAsync(command, Whole, isRead: false, cancellation).ConfigureAwait(false);
            return reply.Kind == ReplyKind.Integer ? reply.Integer : reply.Value;
        }
        catch (KvErrorException error) when (LockRecord.IsTransient(error))
        {
            connection?.Retire();
            throw;
        }
    }

    private KvClientOptions LockOptions()
    {
        var options = _options.Copy();
        options.Consistency = KvConsistency.Linearizable;
        options.ReplyTimeout = LockReplyTimeout;
        // A renewal must not be held for a move, nor return to a leader that has lost its majority.
        options.PrefersLeader = false;
        return options;
    }

    private ValueTask DisposeLockClientAsync()
    {
        lock (_gate)
            return _lockClient?.DisposeAsync() ?? default;
    }
}
