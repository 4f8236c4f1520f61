namespace KvStore.Client.Tests;

/// <summary>Each test runs without a synchronization context, so a timer's work ends before the clock moves.</summary>
public sealed class LockTests
{
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(10);

    private readonly VirtualTime _time = new();
    private readonly LockStore _store = new();
    private LockSightings? _sightings;

    [Fact]
    public Task The_deadline_counts_from_the_sending_of_the_last_renewal() => Run(async () =>
    {
        var held = (await AcquireAsync())!;
        _store.DelayNextReply(Task.Delay(TimeSpan.FromSeconds(7), _time));
        Advance(2);
        _store.Network = static _ => throw new KvConnectionException("down");

        Advance(8.9);
        (held.IsHeld, held.Lost.IsCancellationRequested).ShouldBe((true, false));
        Advance(0.1);

        (held.IsHeld, held.Lost.IsCancellationRequested).ShouldBe((false, true));
        held.LossReason!.InnerException!.Message.ShouldBe("down");
    });

    [Fact]
    public Task After_a_pause_the_lock_is_lost_before_any_timer_fires_and_despite_a_late_reply() => Run(async () =>
    {
        var held = (await AcquireAsync())!;
        var reply = new TaskCompletionSource();
        _store.DelayNextReply(reply.Task);
        Advance(2);

        _time.Pause(TimeSpan.FromSeconds(7));
        (held.IsHeld, held.Lost.IsCancellationRequested).ShouldBe((false, false));
        reply.SetResult();

        (held.IsHeld, held.Lost.IsCancellationRequested).ShouldBe((false, true));
    });

    [Fact]
    public Task A_lost_reply_disturbs_neither_acquisition_nor_renewal_nor_release() => Run(async () =>
    {
        var lost = Task.FromException(new KvReplyLostException("lost"));
        _store.DelayNextReply(lost);
        var held = (await AcquireAsync())!;
        _store.DelayNextReply(lost);
        Advance(60);
        held.IsHeld.ShouldBeTrue();

        _store.DelayNextReply(new TaskCompletionSource().Task);
        Advance(2);
        _store.DelayNextReply(lost);
        await held.DisposeAsync();

        _store.Value.ShouldBeNull();
        held.LossReason.ShouldBeNull();
    });

    [Fact]
    public Task A_cancelled_acquisition_leaves_no_key() => Run(async () =>
    {
        using var cancellation = new CancellationTokenSource();
        _store.DelayNextReply(new TaskCompletionSource().Task);
        var acquiring = AcquireAsync(cancellation: cancellation.Token);
        _store.Value.ShouldNotBeNull();

        await cancellation.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => acquiring);
        _store.Value.ShouldBeNull();
    });

    [Fact]
    public Task Short_attempts_add_up_to_the_wait_for_a_dead_holder() => Run(async () =>
    {
        _sightings = new();
        await (await AcquireAsync())!.StopAsync();
        using var impatience = new CancellationTokenSource(TimeSpan.FromSeconds(6), _time);
        var first = AcquireAsync(cancellation: impatience.Token);
        Advance(6);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);

        var second = AcquireAsync();
        Advance(3.9);
        second.IsCompleted.ShouldBeFalse();
        Advance(0.1);

        (await second)!.IsHeld.ShouldBeTrue();
    });

    [Fact]
    public Task A_single_try_yields_to_a_live_holder_and_waits_out_the_duration_of_a_dead_one() => Run(async () =>
    {
        var held = (await AcquireAsync())!;
        var early = AcquireAsync();
        Advance(2.2);
        (await early).ShouldBeNull();

        await held.StopAsync();
        var late = AcquireAsync(Duration / 10);
        Advance(9.9);
        late.IsCompleted.ShouldBeFalse();
        Advance(0.1);

        (await late)!.FencingToken.ShouldBeGreaterThan(held.FencingToken);
    });

    [Fact]
    public Task A_deleted_key_is_a_loss_and_a_failing_callback_stops_no_other() => Run(async () =>
    {
        var held = (await AcquireAsync())!;
        var calls = 0;
        held.Lost.Register(() => calls++);
        held.Lost.Register(static () => throw new InvalidOperationException());

        _store.Value = null;
        Advance(2);

        (held.IsHeld, calls, _store.Value).ShouldBe((false, 1, null));
        await held.DisposeAsync();
    });

    [Fact]
    public Task Holders_never_overlap_whatever_is_delayed_reordered_or_lost() => Run(() =>
    {
        var random = new Random(TestSeed.Value);
        Task DelayAsync() => Task.Delay(TimeSpan.FromSeconds(random.Next(10) == 0 ? random.Next(15) : 0.1), _time);
        async Task<KvValue> DeliverAsync(Func<KvValue> run)
        {
            await DelayAsync();
            var reply = run();
            await DelayAsync();
            return reply;
        }
        _store.Network = run => DeliverAsync(run) is var reply && random.Next(30) > 0
            ? reply
            : throw new KvReplyLostException("the command may still run");
        var holders = new List<KvLock>();
        async Task ContendAsync(int seconds)
        {
            while (true)
            {
                if (await AcquireAsync(TimeSpan.FromSeconds(seconds)) is not { } held)
                    continue;
                holders.ShouldAllBe(old => old.Lost.IsCancellationRequested && old.FencingToken < held.FencingToken);
                holders.Add(held);
                await Task.Delay(TimeSpan.FromSeconds(random.Next(40)), _time);
            }
        }

        Task[] contenders = [ContendAsync(4), ContendAsync(8), ContendAsync(12)];
        Advance(5000);

        contenders.Select(static contender => contender.Exception).ShouldAllBe(static error => error == null);
        holders.Count.ShouldBeGreaterThan(30);
        return Task.CompletedTask;
    });

    private static Task Run(Func<Task> test) => Task.Run(test).WaitAsync(TimeSpan.FromSeconds(60));

    private void Advance(double seconds) => _time.Advance(TimeSpan.FromMilliseconds(Math.Round(seconds * 1000)));

    private Task<KvLock?> AcquireAsync(TimeSpan? duration = null, CancellationToken cancellation = default) =>
        KvLock.AcquireAsync(
            new LockRecord(_store.SendAsync, _time, "job", duration ?? Duration, owner: null)
            {
                Sightings = _sightings,
            },
            waitsForRelease: false,
            CancellationToken.None,
            cancellation);
}
