using KvStore.Host.Lifetime;

namespace KvStore.Host.Tests;

public sealed class StopSignalTests
{
    [Fact]
    public async Task The_handler_of_a_closed_console_requests_the_stop_and_returns_only_after_it()
    {
        var patience = TimeSpan.FromSeconds(60);
        var returned = new TaskCompletionSource();
        using (var stop = new StopSignal(isChild: false))
        {
            var handler = new Thread(() =>
            {
                stop.StopAndWait();
                returned.SetResult();
            }) { IsBackground = true };
            handler.Start();
            await stop.Requested.WaitAsync(patience);
            SpinWait.SpinUntil(() => !handler.IsAlive || handler.ThreadState.HasFlag(ThreadState.WaitSleepJoin));
            returned.Task.IsCompleted.ShouldBeFalse();
        }
        await returned.Task.WaitAsync(patience);
    }
}
