using KvStore.Commands.Sessions;
using KvStore.Core.Flow;
using KvStore.Serving.Pipeline.Waits;
using KvStore.Serving.Sessions;

namespace KvStore.Commands.Tests.Execution;

public sealed class ReadyQueueTests
{
    private readonly ReadyQueue _ready = new();
    private readonly List<long> _ran = [];

    [Fact]
    public void A_wait_wakes_its_batches_in_order_and_no_others()
    {
        var (first, second) = (new Wait("first"), new Wait("second"));
        Park(1, first);
        Park(2, second);
        Park(3, second);
        RunAll().ShouldBeEmpty();

        second.End();

        RunAll().ShouldBe([2, 3]);
    }

    [Fact]
    public void A_condition_is_tested_once_however_many_share_it()
    {
        var tests = 0;
        var condition = new Condition("test", () => ++tests > 1);
        for (var id = 0; id < 100; id++)
            Park(id, condition);

        RunAll().ShouldBeEmpty();
        (RunAll().Count, tests).ShouldBe((100, 2));
    }

    [Fact]
    public void A_suspended_command_is_tested_only_when_its_signal_is_raised()
    {
        var command = new Countdown();
        Suspend(1, command);
        command.Left = 2;

        RunAll().ShouldBeEmpty();
        _ready.Signals.Tick.Raise();
        command.Left.ShouldBe(2);
        _ready.Signals.Replica.Raise();
        RunAll().ShouldBeEmpty();
        _ready.Tick();

        RunAll().ShouldBe([1]);
    }

    [Fact]
    public void A_suspended_command_of_a_closing_connection_is_woken_without_a_signal()
    {
        var (closing, other) = (Suspend(1, new Countdown()), Suspend(2, new Countdown()));
        closing.Closing = true;

        _ready.WakeIfEnded(closing);
        _ready.WakeIfEnded(other);

        RunAll().ShouldBe([1]);
    }

    [Fact]
    public void A_credit_grants_the_next_claim_only_after_the_last_has_run()
    {
        var credit = new BacklogCredit("test", limitBytes: 1_000);
        for (var id = 0; id < 3; id++)
            Park(id, new Claim(credit).Ask(1), () => credit.Add(600));

        RunAll().ShouldBe([0, 1]);
        _ready.HasWork.ShouldBeFalse();
        credit.Add(-600);
        _ready.HasWork.ShouldBeTrue();
    }

    [Fact]
    public void Slices_are_granted_one_at_a_time_in_order()
    {
        Park(1, new SliceWait());
        Park(2, new SliceWait());

        _ready.GrantSlice();

        RunAll().ShouldBe([1]);
        _ready.NeedsSlice.ShouldBeTrue();
    }

    [Fact]
    public void Any_wait_is_shown_by_its_name_once_it_has_lasted_a_tick_and_one_for_credit_at_once()
    {
        var link = new BacklogCredit("link", limitBytes: 0);
        var (plain, heavy) = (Park(1, new Wait("toy")), Park(2, new Claim(link).Ask(1)));
        _ready.Tick();
        (plain.SlowedBy, heavy.SlowedBy).ShouldBe((null, "link"));

        _ready.Tick();

        plain.SlowedBy.ShouldBe("toy");
    }

    [Fact]
    public void A_store_that_ends_gets_every_batch_back()
    {
        Park(1, new Wait("test"));
        Park(2, new SliceWait());

        _ready.Close();

        _ran.ShouldBe([1, 2]);
    }

    private ClientSession Park(long id, Wait wait, Action? run = null)
    {
        var session = TestStore.Connect(id);
        session.Wait = wait;
        _ready.Park(session, () =>
        {
            _ran.Add(id);
            run?.Invoke();
        });
        return session;
    }

    private ClientSession Suspend(long id, IContinuation command)
    {
        var session = TestStore.Connect(id);
        session.Continuation = command;
        _ready.Park(session, () => _ran.Add(id));
        return session;
    }

    private List<long> RunAll()
    {
        while (_ready.RunNext())
            continue;
        return _ran;
    }

    /// <summary>Is over after so many tests.</summary>
    private sealed class Countdown : IContinuation
    {
        public int Left { get; set; } = int.MaxValue;

        public bool IsOver => --Left <= 0;

        public Wait NextChange(Signals signals) => signals.Replica.Next;
    }
}
