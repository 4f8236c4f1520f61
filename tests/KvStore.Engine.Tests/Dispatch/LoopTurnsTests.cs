using System.Collections.Concurrent;
using System.Net.Sockets;
using Akka.Dispatch;
using KvStore.Engine.Dispatch;
using KvStore.Engine.Transport;
using KvStore.Loop;

namespace KvStore.Engine.Tests.Dispatch;

/// <summary>The order in which the loop runs residents, carriers and deferred socket writes.</summary>
public sealed class LoopTurnsTests
{
    private readonly ConcurrentQueue<string> _order = new();

    [LinuxFact]
    public async Task Only_the_loop_has_a_current_instance()
    {
        await OnLoopAsync(static turns => LoopTurns.Current.ShouldBeSameAs(turns));
        LoopTurns.Current.ShouldBeNull();
    }

    [LinuxFact]
    public async Task A_carrier_runs_before_the_resident_that_scheduled_it_continues()
    {
        await OnLoopAsync(turns => turns.RunResident(Step("resident", () => turns.RunCarrier(Step("carrier")))));
        _order.ShouldBe(["carrier", "resident"]);
    }

    [LinuxFact]
    public async Task Carriers_do_not_nest_and_all_run_before_a_resident()
    {
        await OnLoopAsync(turns => turns.RunCarrier(Step("first", () =>
        {
            turns.RunResident(Step("resident"));
            turns.RunCarrier(Step("second"));
        })));
        _order.ShouldBe(["first", "second", "resident"]);
    }

    [LinuxFact]
    public async Task A_batch_holds_back_socket_writes_and_residents_until_it_ends()
    {
        await OnLoopAsync(turns =>
        {
            turns.TryDefer(Step("outside of a batch")).ShouldBeFalse();
            turns.BeginBatch().ShouldBeTrue();
            turns.BeginBatch().ShouldBeFalse();
            turns.RunResident(Step("resident", () => turns.TryDefer(Step("its write"))));
            turns.TryDefer(Step("write")).ShouldBeTrue();
            _order.ShouldBeEmpty();
            turns.EndBatch();
        });
        _order.ShouldBe(["write", "resident", "its write"]);
    }

    [LinuxFact]
    public async Task A_resident_that_reschedules_itself_lets_the_loop_serve_others_first()
    {
        await OnLoopAsync(turns =>
        {
            Work busy = null!;
            busy = Step("busy", () =>
            {
                if (_order.IsEmpty)
                    turns.RunResident(busy);
            });
            turns.RunResident(busy);
            _order.ShouldBe(["busy"]);
        });
        _order.ShouldBe(["busy", "busy"]);
    }

    [LinuxFact]
    public async Task A_carrier_that_throws_does_not_stop_later_turns()
    {
        await OnLoopAsync(turns =>
        {
            Should.Throw<IOException>(() => turns.RunCarrier(new Work(static () => throw new IOException())));
            turns.RunCarrier(Step("carrier"));
            turns.RunResident(Step("resident"));
        });
        _order.ShouldBe(["carrier", "resident"]);
    }

    [LinuxFact]
    public async Task A_peer_that_gets_a_reply_after_a_publication_is_written_to_first()
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        using var written = new MemoryStream();
        FrameSender Peer() => new(written, new Cork(socket), maxQueuedBytes: 100, new TransportCounters());
        var (bystander, caller, otherGroup) = (Peer(), Peer(), Peer());
        await OnLoopAsync(turns =>
        {
            turns.SendsMayWait = turns.BeginBatch();
            bystander.Send(new byte[] { 3 }, turns);
            caller.Send(new byte[] { 1 }, turns);
            turns.SendsMayWait = false;
            otherGroup.Send(new byte[] { 4 }, turns);
            caller.Send(new byte[] { 2 }, turns);
            turns.EndBatch();
        });
        written.ToArray().Chunk(FrameSender.FrameOverheadBytes + 1)
            .Select(static frame => (int)frame[Frames.LengthBytes + 1]).ShouldBe([1, 2, 3, 4]);
    }

    // Completes when the action, and what it has posted to the loop, has run.
    private static async Task OnLoopAsync(Action<LoopTurns> action)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var turns = new LoopTurns(error => done.TrySetException(error));
        turns.Loop.Post(new Work(() =>
        {
            action(turns);
            turns.Loop.Post(new Work(() => done.TrySetResult()));
        }));
        try
        {
            await done.Task.WaitAsync(TimeSpan.FromSeconds(30));
        }
        finally
        {
            turns.Loop.Release();
        }
    }

    // Records its name when it has finished.
    private Work Step(string name, Action? action = null) => new(() =>
    {
        action?.Invoke();
        _order.Enqueue(name);
    });

    private sealed class Work(Action action) : IRunnable
    {
        public void Run() => action();

        public void Execute() => action();
    }
}
