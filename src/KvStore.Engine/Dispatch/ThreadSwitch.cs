using System.Runtime.CompilerServices;

namespace KvStore.Engine.Dispatch;

/// <summary>
/// Awaits a task of another thread without the .NET thread pool, and never throws. A plain <c>await</c> uses that pool
/// if the task asks for it, has a second waiter, or completes just as the wait begins.
/// </summary>
/// <param name="task">Ends the wait.</param>
/// <param name="post">Queues the continuation, even if the task has completed already.</param>
/// <param name="cancellation">Ends the wait too.</param>
internal sealed class ThreadSwitch(Task task, Action<IThreadPoolWorkItem> post, CancellationToken cancellation)
    : INotifyCompletion, IThreadPoolWorkItem
{
    private static readonly InlineScheduler Inline = new();

    private Action? _continuation;

    public bool IsCompleted => false;

    public ThreadSwitch GetAwaiter() => this;

    public void OnCompleted(Action continuation)
    {
        _continuation = continuation;
        // The token cancels the first continuation, which also removes it from a task that never ends.
        _ = task.ContinueWith(static _ => { }, cancellation, TaskContinuationOptions.None, Inline)
            .ContinueWith(_ => post(this), CancellationToken.None, TaskContinuationOptions.None, Inline);
    }

    public void GetResult()
    {
    }

    void IThreadPoolWorkItem.Execute() => _continuation!();

    private sealed class InlineScheduler : TaskScheduler
    {
        protected override void QueueTask(Task task) => TryExecuteTask(task);

        protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => TryExecuteTask(task);

        protected override IEnumerable<Task> GetScheduledTasks() => [];
    }
}
