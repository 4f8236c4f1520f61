namespace KvStore.Engine.Dispatch;

/// <summary>
/// A token that is cancelled after a time, or with another token. Unlike <c>CancelAfter</c> it needs no thread pool.
/// Its callbacks run on the <see cref="TimerThread"/>, and must not block.
/// </summary>
internal sealed class Deadline : IDisposable
{
    // Never disposed, since the timer may fire once more.
    private readonly CancellationTokenSource _source = new();
    private readonly CancellationTokenRegistration _link;
    private readonly IDisposable _timer;

    public Deadline(TimeSpan time, CancellationToken cancellation)
    {
        _link = cancellation.Register(_source.Cancel);
        _timer = TimerThread.Shared.Start(time, period: null, _source.Cancel);
    }

    public CancellationToken Token => _source.Token;

    public void Dispose()
    {
        _timer.Dispose();
        _link.Unregister();
    }
}
