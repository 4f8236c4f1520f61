using KvStore.Loop;

namespace KvStore.Engine.Tests.Dispatch;

/// <summary>When the loop ends a round in which no socket is ready.</summary>
public sealed class RoundTests
{
    [LinuxFact]
    public async Task A_round_ends_as_soon_as_nothing_is_ready() =>
        (await IncludesInputAsync(afterMicroseconds: 20, spins: true, awaitsInput: false)).ShouldBeFalse();

    [LinuxFact]
    public async Task A_round_that_awaits_input_includes_it_if_there_is_a_second_processor() =>
        (await IncludesInputAsync(afterMicroseconds: 20, spins: true, awaitsInput: true))
            .ShouldBe(Environment.ProcessorCount > 1);

    [LinuxFact]
    public async Task A_round_awaits_input_only_for_a_moment() =>
        (await IncludesInputAsync(afterMicroseconds: 100, spins: true, awaitsInput: true)).ShouldBeFalse();

    [LinuxFact]
    public async Task A_loop_that_does_not_spin_awaits_no_input() =>
        (await IncludesInputAsync(afterMicroseconds: 20, spins: false, awaitsInput: true)).ShouldBeFalse();

    private static async Task<bool> IncludesInputAsync(int afterMicroseconds, bool spins, bool awaitsInput)
    {
        var ended = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        var clock = new SteppingClock();
        var loop = new PollLoop("test", clock, error => ended.TrySetException(error)) { Spins = spins };
        var hasInput = false;
        var begin = new Work(() =>
        {
            loop.AtEndOfRound(new Work(() => ended.SetResult(hasInput)));
            if (awaitsInput)
                loop.ExtendRound();
            clock.After(afterMicroseconds, () => loop.Post(new Work(() => hasInput = true)));
        });
        // A round that posted work begins on an idle loop would end at once.
        loop.Post(new Work(() => loop.AtEndOfRound(begin)));
        try
        {
            return await ended.Task.WaitAsync(TimeSpan.FromSeconds(30));
        }
        finally
        {
            loop.Release();
        }
    }

    /// <summary>Each reading takes a microsecond. Used on the loop only.</summary>
    private sealed class SteppingClock : TimeProvider
    {
        private long _now;
        private (long At, Action? Action) _alarm;

        public override long TimestampFrequency => 1_000_000;

        public void After(int microseconds, Action action) => _alarm = (_now + microseconds, action);

        public override long GetTimestamp()
        {
            if (++_now == _alarm.At)
                _alarm.Action?.Invoke();
            return _now;
        }
    }
}
