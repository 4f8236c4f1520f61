using System.Runtime.Serialization;
using Akka.Dispatch.SysMsg;
using KvStore.EndToEnd.Tests.Processes;
using KvStore.Engine.Transport;

namespace KvStore.Engine.Tests.Transport;

public sealed class AssociationTests
{
    private const string Untrusted =
        "akka.remote { untrusted-mode = on, trusted-selection-paths = [\"/user/node/store\"] }";

    [Fact]
    public async Task A_changed_byte_closes_the_connection_and_is_never_delivered()
    {
        using var proxy = new TestProxy();
        await using var a = await TestNode.StartAsync();
        await using var b = await TestNode.StartAsync(proxy.Settings);
        proxy.ForwardTo(b.Endpoint.BoundPort);
        proxy.Damage("xxxxxxxx"u8.ToArray());
        a.Send(b, new string('x', 100));
        (await b.FirstWarningAsync()).ShouldContain("does not match its checksum");
        (await a.SendUntilReceivedAsync(b, "intact")).ShouldBe("intact");
        b.Counters.Malformed.ShouldBe(1);
        a.Counters.Reconnects.ShouldBe(1);
    }

    [Fact]
    public async Task Nodes_reconnect_after_a_cut()
    {
        using var proxy = new TestProxy();
        await using var a = await TestNode.StartAsync();
        await using var b = await TestNode.StartAsync(proxy.Settings);
        proxy.ForwardTo(b.Endpoint.BoundPort);
        a.Send(b, "before");
        (await b.ReceiveAsync()).ShouldBe("before");
        proxy.Cut();
        (await a.SendUntilReceivedAsync(b, "after")).ShouldBe("after");
        a.Counters.Reconnects.ShouldBe(1);
    }

    [Fact]
    public async Task A_peer_whose_port_closes_is_reported_as_stopped()
    {
        var stopped = new TaskCompletionSource<Address>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var a = await TestNode.StartAsync();
        await using var b = await TestNode.StartAsync();
        a.Endpoint.OnStopped = peer => stopped.TrySetResult(peer);
        a.Send(b, "before");
        await b.ReceiveAsync();

        b.Endpoint.Dispose();

        (await stopped.Task.WaitAsync(TestNode.Patience)).ShouldBe(b.Address);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_an_orderly_close_of_the_lifeline_shows_that_a_peer_has_ended(bool isReset)
    {
        using var proxy = new TestProxy();
        await using var a = await TestNode.StartAsync();
        await using var b = await TestNode.StartAsync(proxy.Settings);
        proxy.ForwardTo(b.Endpoint.BoundPort);

        var hasEnded = await a.Endpoint.Loop.RunAsync(async () =>
        {
            var dialer = new PeerDialer(a.Address, a.Endpoint.Context);
            var (control, data, lifeline) = await dialer.OpenAsync(b.Address, CancellationToken.None);
            await using (control)
            await using (data)
            await using (lifeline)
            {
                var watch = Lifeline.WatchAsync(lifeline, new TaskCompletionSource().Task, CancellationToken.None);
                (isReset ? (Action)proxy.Reject : proxy.Dispose)();
                return await watch;
            }
        });

        hasEnded.ShouldBe(!isReset);
    }

    [Fact]
    public async Task A_probe_of_a_running_peer_reports_nothing()
    {
        await using var a = new TestNode();
        await using var b = new TestNode();
        var stopped = new List<Address>();

        var dialer = new PeerDialer(a.Address, a.Endpoint.Context);
        await a.Endpoint.Loop.RunAsync(() => dialer.ProbeAsync(b.Address, stopped.Add, CancellationToken.None));

        stopped.ShouldBeEmpty();
    }

    [Fact]
    public async Task A_message_of_8_MB_arrives_and_its_buffer_is_released()
    {
        await using var a = await TestNode.StartAsync();
        await using var b = await TestNode.StartAsync();
        var message = new byte[8 << 20];
        new Random(1).NextBytes(message);
        a.Send(b, message);
        ((byte[])await b.ReceiveAsync()).AsSpan().SequenceEqual(message).ShouldBeTrue();
        await Eventually.Holds(() => b.Counters.ReassemblyBytes == 0);
    }

    [IPv6Fact]
    public async Task Nodes_on_IPv6_loopback_exchange_messages()
    {
        await using var a = await TestNode.StartAsync("hostname = \"::1\"");
        await using var b = await TestNode.StartAsync("hostname = \"::1\"");
        b.Address.Host.ShouldBe("[::1]");
        a.Send(b, "six");
        (await b.ReceiveAsync()).ShouldBe("six");
    }

    [Fact]
    public async Task The_next_actor_system_uses_the_same_port()
    {
        await using var a = await TestNode.StartAsync();
        await using var b = await TestNode.StartAsync();
        a.Send(b, "first");
        (await b.ReceiveAsync()).ShouldBe("first");
        await b.System.Terminate();
        await b.StartSystemAsync();
        (await a.SendUntilReceivedAsync(b, "second")).ShouldBe("second");
    }

    [Fact]
    public async Task A_late_shutdown_of_the_previous_actor_system_leaves_the_next_one_attached()
    {
        await using var a = await TestNode.StartAsync();
        await using var b = new TestNode();
        var previous = b.Endpoint.Attach();
        await b.StartSystemAsync();
        await b.Endpoint.DetachAsync(previous);
        a.Send(b, "heard");
        (await b.ReceiveAsync()).ShouldBe("heard");
    }

    [Fact]
    public async Task In_untrusted_mode_a_peer_cannot_stop_suspend_or_restart_an_actor()
    {
        await using var node = await TestNode.StartAsync(akka: Untrusted);
        await using var caller = new TestNode();
        var (inbox, root) = (node.Address + TestNode.InboxPath, $"{node.Address}/");
        byte[] Envelope(string to, byte[] payload) =>
            RawFrames.Message(AkkaPdus.Envelope(to, $"{caller.Address}/user/a", payload));
        await using var stream = (await caller.CallAsync(node)).Stream;
        await stream.WriteAsync(
            RawFrames.Message(AkkaPdus.Associate(TestNode.SystemName, "127.0.0.1", caller.Address.Port!.Value)));
        byte[][] harmful =
        [
            AkkaPdus.Restart, AkkaPdus.Kill, AkkaPdus.PoisonPill, AkkaPdus.SystemMessage(nameof(Suspend)),
            AkkaPdus.SystemMessage(nameof(Terminate)),
        ];
        foreach (var payload in harmful)
        {
            await stream.WriteAsync(Envelope(inbox, payload));
            await stream.WriteAsync(Envelope(root, AkkaPdus.Selection(TestNode.InboxPath, payload)));
        }
        await stream.WriteAsync(Envelope(inbox, AkkaPdus.Payload(serializer: 4, "", [42])));
        (await node.ReceiveAsync()).ShouldBe(new byte[] { 42 });
    }

    [Fact]
    public async Task In_untrusted_mode_deep_nesting_and_serialized_exceptions_are_refused()
    {
        await using var node = await TestNode.StartAsync(akka: Untrusted);
        // Pub/sub adds its settings after the transport has started.
        DistributedPubSubSettings.Create(node.System);
        object RoundTrip(object message)
        {
            var serializer = node.System.Serialization.FindSerializerFor(message);
            var manifest = Serialization.ManifestFor(serializer, message);
            return node.System.Serialization.Deserialize(serializer.ToBinary(message), serializer.Identifier, manifest);
        }
        Func<object, object>[] wrappers =
            [static m => new Publish("t", m), static m => new ActorSelectionMessage(m, [new SelectChildName("a")])];
        foreach (var wrap in wrappers)
        {
            var deepest = Enumerable.Range(0, 8).Aggregate((object)"content", (inner, _) => wrap(inner));
            RoundTrip(deepest).ShouldBeOfType(deepest.GetType());
            Should.Throw<SerializationException>(() => RoundTrip(wrap(deepest)));
        }
        Should.Throw<SerializationException>(() => RoundTrip(new Status.Failure(new IOException())));
    }

    [Fact]
    public async Task In_untrusted_mode_a_peer_can_still_watch_an_actor()
    {
        await using var a = await TestNode.StartAsync(akka: Untrusted);
        await using var b = await TestNode.StartAsync(akka: Untrusted);
        var watched = await a.System.ActorSelection(b.Address + TestNode.InboxPath).ResolveOne(TestNode.Patience);
        var terminated = watched.WatchAsync();
        b.System.Stop(b.Inbox);
        (await terminated.WaitAsync(TestNode.Patience)).ShouldBeTrue();
    }

    [Fact]
    public async Task The_stores_messages_take_the_data_connection_and_all_others_do_not()
    {
        using var proxy = new TestProxy();
        await using var a = await TestNode.StartAsync(
            akka: "akka.remote.transport-failure-detector.heartbeat-interval = 50ms");
        await using var b = await TestNode.StartAsync(proxy.Settings);
        proxy.ForwardTo(b.Endpoint.BoundPort);
        a.Send(b, "mutation");
        await b.ReceiveAsync();
        a.System.ActorSelection(b.Address + TestNode.InboxPath).Tell("about /user/node/store", ActorRefs.NoSender);
        await b.ReceiveAsync();
        byte[] heartbeat = [0x12, 2, 8, 3];
        await Eventually.Holds(() => Pdus(proxy, Channel.Control).Exists(pdu => pdu.SequenceEqual(heartbeat)));
        Pdus(proxy, Channel.Data).ShouldHaveSingleItem().AsSpan().IndexOf("mutation"u8).ShouldBePositive();
        Pdus(proxy, Channel.Control).Count(static pdu => pdu.AsSpan().IndexOf("about /user"u8) > 0).ShouldBe(1);
    }

    [Fact]
    public void Garbage_is_routed_or_refused_without_another_exception()
    {
        var random = new Random(1);
        var address = new Address("tcp", "test", "127.0.0.1", 1);
        byte[][] samples =
        [
            AkkaPdus.Envelope("to", TestNode.InboxPath, AkkaPdus.Kill), AkkaPdus.Associate("test", "127.0.0.1", 1),
        ];
        var (data, accepted, refused) = (0, 0, 0);
        for (var i = 0; i < 5000; i++)
        {
            var sample = samples[i % 2];
            var pdu = sample[..(random.Next(4) == 0 ? random.Next(1, sample.Length) : sample.Length)];
            for (var changes = random.Next(4); changes > 0; changes--)
                pdu[random.Next(pdu.Length)] = (byte)(random.Next(3) == 0 ? 0xFF : random.Next(256));
            data += PduChannel.Of(pdu) == Channel.Data ? 1 : 0;
            try
            {
                AssociatePdu.RequireOrigin(Google.Protobuf.ByteString.CopyFrom(pdu), address);
                accepted++;
            }
            catch (FormatException)
            {
                refused++;
            }
        }
        Math.Min(data, Math.Min(accepted, refused)).ShouldBeGreaterThan(100);
    }

    private static List<byte[]> Pdus(TestProxy proxy, Channel channel) =>
    [
        .. proxy.Recorded.Select(RawFrames.Split)
            .Where(frames => Handshake.ReadHello(frames.First()).Channel == channel)
            .SelectMany(static frames => frames.Skip(1))
            .Select(static frame => FrameChecksum.Verify(frame)[1..].ToArray()),
    ];
}
