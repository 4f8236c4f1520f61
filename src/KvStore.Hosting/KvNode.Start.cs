using System.Globalization;
using KvStore.Hosting.Startup;

namespace KvStore.Hosting;

/// <content>The start, which runs once: for the host, or earlier for the first command.</content>
public sealed partial class KvNode
{
    private readonly Lazy<Task> _opening;
    private readonly CancellationTokenSource _startCancelled = new();
    private readonly CancellationTokenSource _stopping = new();
    private volatile Exception? _startFailure;

    /// <summary>Incomplete only while the node starts.</summary>
    internal Task Starting => _opening.IsValueCreated ? _opening.Value : Task.CompletedTask;

    internal void EnsureStarting() => _ = _opening.Value;

    internal async Task OpenAsync(CancellationToken cancellation)
    {
        using var cancel = cancellation.Register(_startCancelled.Cancel);
        await _opening.Value.ConfigureAwait(false);
        if (_startFailure is OperationCanceledException cancelled)
            throw new OperationCanceledException(cancelled.Message, cancellation);
        if (_startFailure is { } failure)
            throw failure;
    }

    private static KvNodeException CannotStart(Exception error)
    {
        while (error is AggregateException or KvNodeException && error.InnerException is { } inner)
            error = inner;
        if (error is ActorInitializationException)
            error = error.GetBaseException();
        return new KvNodeException($"The KvStore node cannot start: {error.Message}", error);
    }

    private Task BeginOpenAsync(TimeSpan timeout, bool waitsUntilReady)
    {
        // The node must not inherit its caller's culture, trace or logging scope.
        using (ExecutionContext.SuppressFlow())
            return Task.Run(() => TryOpenAsync(timeout, waitsUntilReady), CancellationToken.None);
    }

    private async Task TryOpenAsync(TimeSpan timeout, bool waitsUntilReady)
    {
        CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(_startCancelled.Token, _stopping.Token);
        try
        {
            limit.CancelAfter(timeout);
            limit.Token.ThrowIfCancellationRequested();
            var cancelled = Task.Delay(Timeout.InfiniteTimeSpan, limit.Token);
            var life = _life = await NodeLife.StartAsync(_plan, cancelled).ConfigureAwait(false);
            _ = CompleteAsync(life);
            limit.Token.ThrowIfCancellationRequested();
            EmbeddedPaths.WarnOfUnusedData(life.Current, _plan);
            if (life.Current.StartsAlone || life.Store.HasFailed)
                await WaitAsync(HasLoaded, limit.Token).ConfigureAwait(false);
            if (waitsUntilReady)
                await WaitUntilReadyAsync(limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            _startFailure = new KvNodeException("The KvStore node was stopped before it had started.");
        }
        catch (Exception error)
        {
            _startFailure = error is OperationCanceledException && limit.IsCancellationRequested
                ? new OperationCanceledException(
                    $"The KvStore node's start timed out or was cancelled: {string.Join("; ", Problems)}")
                : CannotStart(error);
            await EndAsync(limit.Token).ConfigureAwait(false);
        }
    }

    private bool HasLoaded() => !Life.Store.HasFailed && Life.Store.Endpoints.Status
        is { IsLoading: false } or { IsSpare: true } or { AwaitedMajority: not null }
        or { Shortage: not null };
}
