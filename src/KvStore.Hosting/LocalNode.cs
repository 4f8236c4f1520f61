using KvStore.Client;

namespace KvStore.Hosting;

/// <summary>An embedded node as its clients in the same process see it.</summary>
internal sealed class LocalNode(KvNode node) : ILocalNode
{
    public string? Problem => node.Problems is { Count: > 0 } problems ? string.Join("; ", problems) : null;

    public KvConnectionException? Demand()
    {
        node.EnsureStarting();
        return node.Completion.IsCompleted ? new($"the command was not sent: {Problem}") : null;
    }

    public void Attach(KvClientOptions options) =>
        (options.LocalNode, options.TimeoutClock) = (this, new PoolClock(TimeProvider.System, QueueAfterStart));

    // This stops the client's timeouts during the start, which has a limit of its own.
    private void QueueAfterStart(Action step) => _ = node.Starting.ContinueWith(
        _ => step(), CancellationToken.None, TaskContinuationOptions.PreferFairness, TaskScheduler.Default);
}
