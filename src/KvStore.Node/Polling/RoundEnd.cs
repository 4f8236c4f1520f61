using System.Runtime.CompilerServices;
using KvStore.Loop;

namespace KvStore.Node.Polling;

/// <summary>
/// Awaits the end of a loop's round. It completes at once on any other thread, and while a round is ending. One waiter
/// at a time.
/// </summary>
internal sealed class RoundEnd(PollLoop loop) : INotifyCompletion, IThreadPoolWorkItem
{
    private Action? _continuation;

    public bool IsCompleted => PollLoop.Current != loop || loop.IsEndingRound;

    public RoundEnd GetAwaiter() => this;

    public void GetResult() => _continuation = null;

    /// <inheritdoc/>
    public void OnCompleted(Action continuation)
    {
        _continuation = continuation;
        loop.AtEndOfRound(this);
    }

    void IThreadPoolWorkItem.Execute() => _continuation!();
}
