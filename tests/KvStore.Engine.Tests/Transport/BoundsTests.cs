using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Akka.Remote.Transport;
using KvStore.Engine.Transport;

namespace KvStore.Engine.Tests.Transport;

public sealed class BoundsTests
{
    [Fact]
    public async Task A_full_send_queue_drops_and_counts_and_keeps_the_order_of_the_rest()
    {
        // The first write completes only when the test reads.
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 1, resumeWriterThreshold: 1));
        var counters = new TransportCounters();
        using var unused = new Socket(SocketType.Stream, ProtocolType.Tcp);
        var sender = new FrameSender(pipe.Writer.AsStream(), new(unused), maxQueuedBytes: 3, counters);
        for (byte i = 0; i < 10; i++)
            sender.Send(new[] { i });
        counters.Dropped.ShouldBe(6);
        var written = RawFrames.ReadToEndAsync(pipe.Reader.AsStream());
        sender.Close();
        await sender.Ended.WaitAsync(TestNode.Patience);
        await pipe.Writer.CompleteAsync();
        RawFrames.Split(await written).Select(static frame => (int)frame[1]).ShouldBe([0, 1, 2, 3]);
        counters.FramesOut.ShouldBe(4);
    }

    [Fact]
    public async Task An_attempt_fails_when_too_much_waits_for_a_peer_that_accepts_but_never_answers()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        await using var node = new TestNode();
        var peer = node.Endpoint.TransportAddress.WithPort(((IPEndPoint)silent.LocalEndpoint).Port);
        var attempt = node.Endpoint.AssociateAsync(peer, node.Endpoint.Attach());
        using var accepted = await silent.AcceptTcpClientAsync();
        node.Endpoint.Backlog.CountSent((int)node.Endpoint.Context.MaxQueuedBytes);
        await Should.ThrowAsync<IOException>(attempt);
        // The time-out of the handshake would have been logged.
        node.Warnings.ShouldBeEmpty();
        RawFrames.Split(await RawFrames.ReadToEndAsync(accepted.GetStream())).Count().ShouldBeLessThanOrEqualTo(1);
    }

    [Fact]
    public async Task An_association_ends_when_too_much_waits_for_a_peer_whose_Akka_never_answers()
    {
        await using var node = new TestNode();
        await using var peer = new TestNode();
        peer.Endpoint.Attach().SetResult(new Mute());
        var association = await node.Endpoint.AssociateAsync(peer.Endpoint.TransportAddress, node.Endpoint.Attach());
        var listener = new Mute();
        association.ReadHandlerSource.SetResult(listener);
        node.Endpoint.Backlog.CountSent((int)node.Endpoint.Context.MaxQueuedBytes);
        (await listener.FirstEvent.WaitAsync(TestNode.Patience)).ShouldBeOfType<Disassociated>();
    }

    [Fact]
    public void An_attempt_counts_only_what_was_sent_since_it_began()
    {
        var backlog = new AssociationBacklog(maxBytes: 10_000);
        using var early = backlog.Begin();
        backlog.CountSent(6000);
        using var late = backlog.Begin();
        backlog.CountSent(6000);
        (early.Token.IsCancellationRequested, late.Token.IsCancellationRequested).ShouldBe((true, false));
    }

    [Fact]
    public async Task A_disposed_endpoint_closes_its_associations()
    {
        await using var node = new TestNode();
        await using var caller = new TestNode();
        node.Endpoint.Attach().SetResult(new Mute());
        var call = await caller.CallAsync(node);
        node.Endpoint.Dispose();
        (await RawFrames.ReadToEndAsync(call.Stream)).ShouldBeEmpty();
    }

    /// <summary>Takes associations over as Akka does, and never writes.</summary>
    private sealed class Mute : IAssociationEventListener, IHandleEventListener
    {
        private readonly TaskCompletionSource<IHandleEvent> _first =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<IHandleEvent> FirstEvent => _first.Task;

        public void Notify(IAssociationEvent ev) =>
            ((InboundAssociation)ev).Association.ReadHandlerSource.SetResult(this);

        public void Notify(IHandleEvent ev) => _first.TrySetResult(ev);
    }
}
