using System.Collections.Concurrent;
using KvStore.Loop;

namespace KvStore.Actors.Tests.Remoting;

/// <summary>A transport whose data channels are read on the loop of its actors.</summary>
public sealed class DataLoopTests : TcpTransportFixture
{
    private readonly ConcurrentQueue<Exception> _errors = new();

    [LinuxFact]
    public async Task Megabytes_arrive_whole_and_in_order()
    {
        var loop = new PollLoop("data", TimeProvider.System, _errors.Enqueue);
        var (sender, _) = Start();
        var (receiver, heard) = Start(settings => settings with { DataLoop = loop });
        using var arrived = new BlockingCollection<byte[]>();
        heard.Intercept = (_, frame) => arrived.Add(frame.Payload);
        var payloads = Enumerable.Range(0, 200).Select(static i => Enumerable.Repeat((byte)i, i * 500).ToArray());
        foreach (var payload in payloads)
            sender.Associate(receiver.Self.Address).Write(Channel.Data, "/user/a", null, 1, "", payload);

        foreach (var payload in payloads)
        {
            arrived.TryTake(out var next, Patience).ShouldBeTrue();
            next.AsSpan().SequenceEqual(payload).ShouldBeTrue();
        }
        await receiver.CloseAsync().WaitAsync(Patience);
        loop.Release();
        _errors.ShouldBeEmpty();
    }

    [LinuxFact]
    public async Task Handshakes_and_heartbeats_do_not_wait_for_a_loop_that_is_busy()
    {
        var loop = new PollLoop("data", TimeProvider.System, _errors.Enqueue);
        using var busy = new Busy();
        loop.Post(busy);
        var (sender, _) = Start();
        var (receiver, heard) = Start(settings => settings with { DataLoop = loop });
        var association = sender.Associate(receiver.Self.Address);
        association.Write(Channel.Data, "/user/store", null, 1, "", []);
        await heard.NextEventAsync("connected Data");
        association.Write(Channel.Control, "/system/cluster", null, 1, "", []);

        (await heard.NextFrameAsync()).Recipient.ShouldBe("/system/cluster");
        busy.Set();
        (await heard.NextFrameAsync()).Recipient.ShouldBe("/user/store");
        await receiver.CloseAsync().WaitAsync(Patience);
        loop.Release();
        // The close has ended on the loop, and this may have gone on there.
        (await Task.Run(() => busy.Thread!.Join(Patience))).ShouldBeTrue("the transport has released the loop");
    }

    private sealed class Busy : ManualResetEventSlim, IThreadPoolWorkItem
    {
        public Thread? Thread { get; private set; }

        public void Execute()
        {
            Thread = Thread.CurrentThread;
            Wait(2 * Patience);
        }
    }
}
