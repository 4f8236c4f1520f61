using System.Diagnostics;

namespace KvStore.Client;

/// <content>The connection of the moment, and what waits while there is none.</content>
public sealed partial class KvClient
{
    /// <summary>Guards what waits, and the change from no connection to one.</summary>
    private readonly Lock _gate = new();
    private readonly Queue<Request> _waiting = new();
    private bool _isClosed;
    private volatile KvConnection? _connection;

    // How many there were. A cursor is of use on the connection that it came over only.
    private int _connections;

    /// <inheritdoc/>
    void IFailOver.SendAgain(Request request) => Submit(request, isRepeat: true);

    /// <inheritdoc/>
    bool IFailOver.IsPassedOver(KvEndpoint node, Reply refusal) =>
        // One that loads is not connected to again before it serves.
        refusal.Bytes.Span.StartsWith("LOADING "u8) || _endpoints.TryPassOver(node);

    /// <summary>Sends a request to the node of the moment, or has it wait for the next one.</summary>
    internal void Submit(Request request, bool isRepeat = false)
    {
        if (_held is null && _connection is { } connection && connection.TrySend(request))
            return;
        lock (_gate)
        {
            if (_isClosed)
                request.Fail(new ObjectDisposedException(nameof(KvClient)));
            else if (_held is null && _connection is { } next && next.TrySend(request))
                return;
            else if (_options.LocalNode?.Demand() is { } ended)
                request.Fail(ended);
            else if (_waiting.Count + (_held?.Count ?? 0) is var count && count >= _options.MaxWaiting)
                request.Fail(TooManyQueued(count));
            else if (_held is { } held && !isRepeat)
                held.Enqueue(request);
            else
                Wait(request);
        }
    }

    internal static KvConnectionException TooManyQueued(int count) =>
        new($"{count} commands are queued: await some first");

    /// <summary>Has the walks that are in progress begin again, because their node may have changed.</summary>
    internal void InvalidateCursors() => Interlocked.Increment(ref (_parent ?? this)._connections);

    /// <summary>Sends a command over this client's own connection.</summary>
    internal Task<T> SendHereAsync<T>(
        KvValue[] command, Func<Reply, T> convert, bool isRead, CancellationToken cancellation, Activity? span = null)
    {
        if (cancellation.IsCancellationRequested)
            return Task.FromCanceled<T>(cancellation);
        var request = new Command<T>(command, convert, this, isRead, cancellation) { Span = span };
        _leaderSearch?.OnCommand(command);
        Submit(request);
        if (!isRead)
            PendingWrites?.Add(request.Task);
        return request.Task;
    }

    private protected override Task<T> SendAsync<T>(
        KvValue[] command, Func<Reply, T> convert, bool isRead, CancellationToken cancellation) =>
        Spans.HaveListeners
            ? SendTracedAsync(command, convert, isRead, cancellation)
            : SendAsync(command, convert, isRead, span: null, cancellation);

    // Separate, so that only a traced command allocates the closure.
    private Task<T> SendTracedAsync<T>(
        KvValue[] command, Func<Reply, T> convert, bool isRead, CancellationToken cancellation) =>
        Spans.OfCommandAsync(command, _options, span => SendAsync(command, convert, isRead, span, cancellation));

    private Task<T> SendAsync<T>(
        KvValue[] command, Func<Reply, T> convert, bool isRead, Activity? span, CancellationToken cancellation) =>
        _router is null
            ? SendHereAsync(command, convert, isRead, cancellation, span)
            : SendRoutedAsync(command, convert, isRead, span, cancellation);

    // Separate, so that only a routed command allocates the closure.
    private Task<T> SendRoutedAsync<T>(
        KvValue[] command, Func<Reply, T> convert, bool isRead, Activity? span, CancellationToken cancellation) =>
        _router!.SendAsync(command, isRead, to => to.SendHereAsync(command, convert, isRead, cancellation, span))
            .WaitAsync(cancellation);

    private void Wait(Request request)
    {
        request.WaitsSince = _options.TimeoutClock.GetTimestamp();
        _waiting.Enqueue(request);
    }

    private async Task RunAsync()
    {
        try
        {
            for (Loss? loss = null; ;)
            {
                var connection = await _endpoints.ConnectAsync(onPush: null, _disposed.Token).ConfigureAwait(false);
                Use(connection);
                if (loss is var (from, cause, since))
                    Report(new(from, connection.Endpoint, cause, Time.GetElapsedTime(since)));
                if (_leaderSearch is { } search)
                    await FollowLeaderAsync(search).ConfigureAwait(false);
                await _connection!.Retired.WaitAsync(_disposed.Token).ConfigureAwait(false);
                loss = new(_connection.Endpoint, _connection.Problem ?? "it refused a command", Time.GetTimestamp());
                _endpoints.ContinueAfter(_connection.Endpoint);
                _connection = null;
            }
        }
        catch (OperationCanceledException)
        {
            // The client is being disposed of.
        }
        if (_connection is { } last)
            await last.DisposeAsync().ConfigureAwait(false);
        lock (_gate)
        {
            _isClosed = true;
            while (_waiting.TryDequeue(out var request))
                request.Fail(new ObjectDisposedException(nameof(KvClient)));
        }
    }

    private void Use(KvConnection connection)
    {
        lock (_gate)
        {
            InvalidateCursors();
            SendWaiting(connection);
        }
    }

    // What has waited goes first. The caller holds _gate.
    private void SendWaiting(KvConnection connection)
    {
        while (_waiting.TryPeek(out var request) && (request.IsCompleted || connection.TrySend(request)))
            _waiting.Dequeue();
        _connection = connection;
    }

    private void GiveUp()
    {
        lock (_gate)
        {
            while (_waiting.Count > 0 && _options.LocalNode?.Demand() is { } ended)
                _waiting.Dequeue().Fail(ended);
            while (_waiting.TryPeek(out var request)
                && (request.IsCompleted
                    || _options.TimeoutClock.GetElapsedTime(request.WaitsSince) >= _options.FailOverTimeout))
            {
                _waiting.Dequeue();
                request.Fail(NoNode(_endpoints));
            }
        }
    }

    private void Report(FailOver failOver) => FailOverReports.Report(failOver, _options.Logger);

    private KvConnectionException NoNode(Endpoints endpoints) => new(
        $"no node accepted the command within {_options.FailOverTimeout.TotalSeconds:0.###} s: {endpoints.Problems}");

    private sealed record Loss(KvEndpoint From, string Cause, long Since);
}
