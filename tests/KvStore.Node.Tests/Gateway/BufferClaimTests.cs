using KvStore.Commands.Execution;
using KvStore.Node.Gateway;

namespace KvStore.Node.Tests.Gateway;

public sealed class BufferClaimTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_large_body_waits_until_the_one_before_has_ended_or_stalled(bool stalls)
    {
        var (budget, time) = (new MemoryBudget(1 << 20), new ManualTimer());
        var claims = new BufferClaims(budget, time);
        var (first, second) = (claims.Open(), claims.Open());
        await first.CoverAsync(1 << 20, CancellationToken.None);
        second.CoverAsync(1000, CancellationToken.None).IsCompleted.ShouldBeTrue();
        var waiting = second.CoverAsync(1 << 20, CancellationToken.None);
        first.CoverAsync(2 << 20, CancellationToken.None).IsCompleted.ShouldBeTrue();
        waiting.IsCompleted.ShouldBeFalse();

        (stalls ? time.Fire! : first.Dispose)();

        await waiting.WaitAsync(NodeFixture.Patience);
        first.Dispose();
        second.Dispose();
        budget.UsedBytes.ShouldBe(0);
    }

    private sealed class ManualTimer : TimeProvider
    {
        public Action? Fire { get; private set; }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Fire = () => callback(state);
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }
    }
}
