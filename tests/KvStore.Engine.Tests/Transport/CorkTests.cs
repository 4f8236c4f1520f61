using System.Net.Sockets;
using KvStore.Engine.Transport;
using KvStore.Loop;

namespace KvStore.Engine.Tests.Transport;

public sealed class CorkTests : IDisposable
{
    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp);
    private readonly ManualClock _clock = new();
    private readonly TaskCompletionSource<bool> _result = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Cork _cork;
    private PollLoop? _loop;

    public CorkTests() => _cork = new Cork(_socket);

    private bool IsCorked
    {
        get
        {
            var value = new byte[sizeof(int)];
            _socket.GetRawSocketOption(optionLevel: 6, optionName: 3, value);
            return BitConverter.ToInt32(value) != 0;
        }
    }

    [LinuxFact]
    public async Task A_write_that_closely_follows_another_waits() =>
        (await IsCorkedAfterAsync(gapMicroseconds: 100, Report)).ShouldBeTrue();

    [LinuxFact]
    public async Task A_write_after_a_pause_leaves_at_once() =>
        (await IsCorkedAfterAsync(gapMicroseconds: 300, Report)).ShouldBeFalse();

    [LinuxFact]
    public async Task A_message_that_must_not_wait_takes_the_waiting_ones_along()
    {
        var sender = new FrameSender(Stream.Null, _cork, maxQueuedBytes: 100, new TransportCounters());
        (await IsCorkedAfterAsync(gapMicroseconds: 100, () =>
        {
            sender.Send(new byte[1]);
            Report();
        })).ShouldBeFalse();
    }

    [LinuxFact]
    public async Task A_loop_that_stays_busy_sends_what_waits_after_a_moment() =>
        (await IsCorkedAfterAsync(gapMicroseconds: 100, () =>
        {
            _clock.Microseconds += 300;
            _loop!.Post(new Work(Report));
        })).ShouldBeFalse();

    [LinuxFact]
    public async Task A_loop_sends_what_waits_before_it_sleeps()
    {
        (await IsCorkedAfterAsync(gapMicroseconds: 100, Report)).ShouldBeTrue();
        SpinWait.SpinUntil(() => !IsCorked, TestNode.Patience).ShouldBeTrue();
    }

    public void Dispose()
    {
        _loop?.Release();
        _socket.Dispose();
    }

    private void Report() => _result.SetResult(IsCorked);

    private Task<bool> IsCorkedAfterAsync(int gapMicroseconds, Action then)
    {
        _loop = new PollLoop("test", _clock, error => _result.TrySetException(error));
        _loop.Post(new Work(() =>
        {
            _cork.Hold();
            _clock.Microseconds += gapMicroseconds;
            _cork.Hold();
            then();
        }));
        return _result.Task.WaitAsync(TestNode.Patience);
    }
}
