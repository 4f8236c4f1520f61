using System.Threading.Channels;

namespace KvStore.Client.Tests;

public sealed class PoolClockTests
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(1);

    private readonly Channel<Action> _pool = Channel.CreateUnbounded<Action>();
    private readonly PoolClock _clock;

    public PoolClockTests() => _clock = new PoolClock(TimeProvider.System, action => _pool.Writer.TryWrite(action));

    [Fact]
    public async Task A_timeout_expires_only_after_the_pool_has_served_its_queue_many_times()
    {
        using var timeout = new CancellationTokenSource(16 * Step, _clock);
        var passes = 0;

        for (; !timeout.IsCancellationRequested; passes++)
            (await _pool.Reader.ReadAsync())();

        passes.ShouldBe(16);
    }

    [Fact]
    public async Task The_clock_does_not_pass_a_tick_that_waits_for_the_pool()
    {
        var ticks = 0;
        await using var timer = _clock.CreateTimer(_ => ticks++, state: null, Step, Step);
        var start = _clock.GetTimestamp();

        for (var served = 0; served < 3; served++)
        {
            var tick = await _pool.Reader.ReadAsync();
            ticks.ShouldBe(served);
            _clock.GetElapsedTime(start).ShouldBeLessThanOrEqualTo((served + 1) * Step);
            tick();
        }
    }
}
