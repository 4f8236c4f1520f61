using Akka.Remote.Transport;
using KvStore.Engine.Dispatch;
using KvStore.Engine.Logging;

namespace KvStore.Engine.Transport;

// Each direction between two nodes has a control connection, a data connection (Wire/Frames.cs) and a lifeline.
// Messages of links have their own frame, because Akka.Remote's envelopes cost more than a forwarded command. Mutations
// go through DistributedPubSub, except for large ones. Small mutations within 250 µs share a TCP segment (Cork). They
// are written to the socket before the client's reply, so the kernel sends them even if the process is killed. A long
// command can delay them by 200 ms.
//
// Akka's writer buffers without limit under backpressure, so this transport applies none. It drops what exceeds its own
// queue, or fails an association that is still unanswered by then. Replication repairs the gap.
//
// Of akka.remote.dot-netty.tcp it reads the addresses, size limits, TLS files and checks, tcp-keepalive, tcp-nodelay,
// send-buffer-size, receive-buffer-size and connection-timeout. At Akka's default values, the last three leave the
// buffers to the operating system, and give a call 2 s to connect and 5 s in all.

/// <summary>
/// The <c>transport-class</c> that replaces DotNetty: TCP with the cluster secret, mutual TLS, a checksum on each frame
/// and bounded queues. Associations, envelopes and quarantine remain Akka's.
/// </summary>
public sealed class PeerTransport : Akka.Remote.Transport.Transport
{
    private readonly PeerEndpoint _endpoint;
    private readonly bool _ownsEndpoint;
    private readonly TaskCompletionSource<IAssociationEventListener> _listener;

    /// <summary>Called by Akka.NET.</summary>
    public PeerTransport(ActorSystem system, Config config)
    {
        ArgumentNullException.ThrowIfNull(system);
        (System, Config) = (system, config);
        if (system.Settings.Config.GetBoolean("akka.remote.untrusted-mode"))
            GuardedSerializer.Register(system);
        var shared = system.Settings.Setup.Get<PeerEndpoint>();
        _ownsEndpoint = !shared.HasValue;
        _endpoint = shared.HasValue ? shared.Value : Open(system.Settings.Config, system);
        _listener = _endpoint.Attach((ExtendedActorSystem)system);
        SchemeIdentifier = _endpoint.TransportAddress.Protocol;
        MaximumPayloadBytes = _endpoint.Context.MaxMessageBytes;
    }

    /// <inheritdoc/>
    public override Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen() =>
        Task.FromResult((_endpoint.TransportAddress, _listener));

    /// <inheritdoc/>
    public override bool IsResponsibleFor(Address remote) => true;

    /// <inheritdoc/>
    public override async Task<AssociationHandle> Associate(Address remoteAddress)
    {
        var association = _endpoint.AssociateAsync(remoteAddress, _listener);
        await NodeThreads.After(association);
        try
        {
            return await association;
        }
        catch (IOException error)
        {
            throw new InvalidAssociationException(error.Message);
        }
    }

    /// <inheritdoc/>
    public override async Task<bool> Shutdown()
    {
        var detached = _endpoint.DetachAsync(_listener);
        if (_ownsEndpoint)
            _endpoint.Dispose();
        await detached;
        return true;
    }

    /// <summary>Binds the peer port for the node whose store is in <paramref name="storeSystem"/>.</summary>
    internal static PeerEndpoint Open(Config config, ActorSystem storeSystem) => new(
        new TransportContext(
            config, storeSystem.Name, LiveAdapter.Of(storeSystem, Akka.Event.Logging.GetLogger(storeSystem, "peers"))),
        LoopDispatcherConfigurator.LoopOf(storeSystem));
}
