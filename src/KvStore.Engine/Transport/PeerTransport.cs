using Akka.Remote.Transport;
using KvStore.Engine.Dispatch;
using KvStore.Engine.Logging;

namespace KvStore.Engine.Transport;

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
