namespace KvStore.Actors.Remoting;

/// <summary>
/// The reference to an actor in another system. Tells are at most once and in order per pair, as everywhere; a Tell
/// never waits for the network.
/// </summary>
internal sealed class RemoteActorRef : ActorRefBase
{
    private readonly TransportRemoting _remoting;
    private readonly RemoteRoute _route;

    internal RemoteActorRef(TransportRemoting remoting, ActorPath path)
        : base(path)
    {
        _remoting = remoting;
        _route = new RemoteRoute(remoting, path.Address, path.ToSerializationFormat());
    }

    protected override void TellInternal(object message, IActorRef? sender) =>
        _remoting.Send(_route, message is IControlMessage ? Channel.Control : Channel.Data, message, sender);

    private protected override bool IsLocalRef => false;

    private protected override IActorRefProvider ProviderOfRef => _remoting.Provider;

    private protected override void OnSystemMessage(SystemMessage message) =>
        throw new NotSupportedException(
            $"{Path} is on another node: only an actor of the own node is stopped or watched by its reference.");
}
