using KvStore.Engine.Dispatch;

namespace KvStore.Engine.Tests.Dispatch;

public sealed class TimerSchedulerTests : TestKit
{
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(5);

    private readonly TimerScheduler _timers;

    public TimerSchedulerTests()
        : base("akka.loglevel = WARNING, akka.test { single-expect-default = 30s, filter-leeway = 30s }") =>
        _timers = new TimerScheduler(Config.Empty, Sys.Log);

    private IScheduler Scheduler => _timers;

    [Fact]
    public async Task A_single_message_comes_once_with_its_sender()
    {
        var sender = CreateTestProbe().Ref;
        Scheduler.ScheduleTellOnce(Soon, TestActor, "once", sender);
        await ExpectMsgAsync("once");
        LastSender.ShouldBe(sender);
        await ExpectNothingElseAsync();
    }

    [Fact]
    public async Task A_period_below_one_millisecond_still_repeats()
    {
        Scheduler.ScheduleTellRepeatedly(TimeSpan.Zero, TimeSpan.FromMicroseconds(100), TestActor, "tick", TestActor);
        for (var i = 0; i < 3; i++)
            await ExpectMsgAsync("tick");
    }

    [Fact]
    public async Task A_repeated_action_ends_when_it_is_cancelled()
    {
        using var cancelable = new Cancelable(Scheduler);
        var probe = CreateTestProbe();
        Scheduler.Advanced.ScheduleRepeatedly(
            Soon,
            TimeSpan.FromMilliseconds(200),
            () =>
            {
                cancelable.Cancel();
                probe.Ref.Tell("last");
            },
            cancelable);
        await probe.ExpectMsgAsync("last");
        await probe.ExpectNoMsgAsync(TimeSpan.FromMilliseconds(300));
    }

    [Fact]
    public async Task Work_that_is_cancelled_already_never_runs()
    {
        using var cancelable = new Cancelable(Scheduler);
        cancelable.Cancel();
        Scheduler.ScheduleTellOnce(TimeSpan.Zero, TestActor, "cancelled", TestActor, cancelable);
        await ExpectNothingElseAsync();
    }

    [Fact]
    public async Task A_delay_or_period_beyond_the_limit_of_a_timer_means_never()
    {
        Scheduler.ScheduleTellOnce(TimeSpan.FromDays(3650), TestActor, "never", TestActor);
        Scheduler.ScheduleTellRepeatedly(Soon, TimeSpan.FromDays(3650), TestActor, "first", TestActor);
        await ExpectMsgAsync("first");
        await ExpectNothingElseAsync();
    }

    [Fact]
    public async Task An_action_that_throws_is_logged()
    {
        Sys.EventStream.Subscribe(TestActor, typeof(Error));
        Scheduler.Advanced.ScheduleOnce(Soon, static () => throw new IOException("expected by the test"));
        (await ExpectMsgAsync<Error>()).Cause.ShouldBeOfType<IOException>();
    }

    [Fact]
    public async Task An_earlier_timer_does_not_wait_for_a_later_one()
    {
        Scheduler.ScheduleTellOnce(TimeSpan.FromDays(1), TestActor, "tomorrow", TestActor);
        await ExpectNothingElseAsync();
        await ExpectNothingElseAsync();
    }

    [Theory]
    [InlineData(1030, 100, 1030, 1100)]
    [InlineData(1070, 100, 1070, 1200)]
    [InlineData(1100, 100, 1103, 1200)]
    [InlineData(1100, 100, 1750, 1800)]
    [InlineData(1400, 60_000, 1400, 61_000)]
    [InlineData(1030, 150, 1030, 1180)]
    public void Periodic_timers_share_wake_ups_and_skip_missed_periods(long due, long period, long now, long next) =>
        TimerThread.NextDueMs(due, period, now).ShouldBe(next);

    [Fact]
    public void A_disposed_scheduler_refuses_new_work()
    {
        _timers.Dispose();
        Should.Throw<SchedulerException>(() => Scheduler.ScheduleTellOnce(Soon, TestActor, "late", TestActor));
    }

    protected override void AfterAll()
    {
        _timers.Dispose();
        base.AfterAll();
    }

    private async Task ExpectNothingElseAsync()
    {
        Scheduler.ScheduleTellOnce(Soon * 10, TestActor, "later", TestActor);
        await ExpectMsgAsync("later");
    }
}
