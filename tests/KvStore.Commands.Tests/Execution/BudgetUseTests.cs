using KvStore.Core.Flow;
using KvStore.Serving.Pipeline;

namespace KvStore.Commands.Tests.Execution;

public sealed class BudgetUseTests : IDisposable
{
    private readonly MemoryBudget _budget = new(limitBytes: 1 << 20);
    private readonly TestStore _store;

    public BudgetUseTests()
    {
        _store = new(memory: _budget);
        _store.Batch.Output.Claim = new ReplyClaim(_budget, _store.Batch, _store.Session);
    }

    [Theory]
    [InlineData("INCR n\nGETEX a PERSIST\n")]
    [InlineData("MULTI\nINCR n\nGET a\nEXEC\n")]
    public void A_write_whose_last_reply_was_long_waits_before_it_runs_and_runs_once(string commands)
    {
        _store.Resp("SET", "a", new string('v', 100_000));
        _store.Send(commands);
        var other = new Claim(_budget.Replies);
        _budget.Replies.TryOverdraw(other);
        other.Hold(1 << 20);
        _store.Send("GET n\n").ShouldBe("1\n");

        (_store.Send(commands).Length, _store.Session.SlowedBy).ShouldBe((0, "memory"));
        _store.MayResume().ShouldBeFalse();
        other.Release();
        _store.MayResume().ShouldBeTrue();

        _store.Resume().Length.ShouldBeGreaterThan(100_000);
        (_store.Send("GET n\n"), _store.Session.SlowedBy).ShouldBe(("2\n", null));
    }

    [Fact]
    public void After_a_burst_of_long_replies_only_short_ones_go_on_until_it_is_ended()
    {
        _store.Resp("SET", "a", new string('v', 100_000));
        _store.Send("GET a\n").Length.ShouldBe(100_001);
        _budget.TryBeginBurst(nowMs: 0).ShouldBeTrue();
        _budget.Burst.Add(_budget.Burst.LimitBytes);

        _store.Send("STRLEN a\n").ShouldBe("100000\n");
        (_store.Send("GET a\n").Length, _store.MayResume()).ShouldBe((0, false));

        _budget.EndBurst(nowMs: 1);
        _store.MayResume().ShouldBeTrue();
        _store.Resume().Length.ShouldBe(100_001);
    }

    [Theory]
    [InlineData(5, 8)]
    [InlineData(80, 2)]
    [InlineData(1_000, 1)]
    public void A_burst_that_took_long_makes_the_next_one_smaller_until_one_is_quick(long tookMs, long mebibytes)
    {
        RunBurst(tookMs).ShouldBe(mebibytes << 20);

        RunBurst(durationMs: 1);
        RunBurst(durationMs: 1).ShouldBe(8 << 20);

        long RunBurst(long durationMs)
        {
            var burst = _budget.Burst;
            burst.Add(burst.LimitBytes);
            _budget.TryBeginBurst(nowMs: 0).ShouldBeTrue();
            _budget.EndBurst(durationMs);
            return burst.LimitBytes;
        }
    }

    [Theory]
    [InlineData("BLPOP q 0\r\n")]
    [InlineData("HELLO 3\r\nCLIENT TRACKING ON\r\nGET a\r\n")]
    public void Blocked_commands_and_tracked_keys_are_counted(string commands)
    {
        _store.Send(commands);

        _budget.Tick(passedMs: 100);

        _budget.UsedBytes.ShouldBePositive();
    }

    public void Dispose() => _store.Dispose();
}
