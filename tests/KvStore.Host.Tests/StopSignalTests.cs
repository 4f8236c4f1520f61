namespace KvStore.Host.Tests;

public sealed class StopSignalTests
{
    [Fact]
    public async Task The_handler_of_a_closed_console_requests_the_stop_and_returns_only_after_it()
    {
        var patience = TimeSpan.FromSeconds(60);
        Thread handler;
        using (var stop = new StopSignal(isChild: false))
        {
            handler = new Thread(stop.StopAndWait) { IsBackground = true };
            handler.Start();
            await stop.Requested.WaitAsync(patience);
            SpinWait.SpinUntil(() => !handler.IsAlive || handler.ThreadState.HasFlag(ThreadState.WaitSleepJoin));
            handler.IsAlive.ShouldBeTrue();
        }
        handler.Join(patience).ShouldBeTrue();
    }
}
