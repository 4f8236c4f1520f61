using KvStore.Engine.Dispatch;

namespace KvStore.Engine.Tests.Dispatch;

public sealed class NodeThreadsTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Blocked_work_does_not_hold_up_other_work()
    {
        using var all = new Barrier(Environment.ProcessorCount + 5);

        var met = await Task.WhenAll(Enumerable.Range(0, all.ParticipantCount).Select(async _ =>
        {
            await NodeThreads.After(Task.CompletedTask);
            return all.SignalAndWait(Patience);
        }));

        met.ShouldAllBe(static hasMet => hasMet);
    }

    [Fact]
    public async Task A_wait_ends_with_its_deadline_even_if_the_task_never_does()
    {
        using var deadline = new Deadline(TimeSpan.Zero, CancellationToken.None);

        (await WaitAsync().WaitAsync(Patience)).ShouldBe("kv-worker");

        async Task<string?> WaitAsync()
        {
            await NodeThreads.After(new TaskCompletionSource().Task, deadline.Token);
            return Thread.CurrentThread.Name;
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_thread_that_ends_a_wait_posts_its_continuation_once(bool isCancelledFirst)
    {
        var source = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var cancellation = new CancellationTokenSource();
        List<Thread> posters = [];
        new ThreadSwitch(source.Task, _ => posters.Add(Thread.CurrentThread), cancellation.Token)
            .OnCompleted(static () => { });
        Action[] ends = [cancellation.Cancel, source.SetResult];

        foreach (var end in isCancelledFirst ? ends : ends.Reverse())
        {
            end();
            posters.ShouldBe([Thread.CurrentThread]);
        }
    }
}
