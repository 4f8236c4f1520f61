namespace KvStore.Actors.Remoting;

/// <summary>Connects a system by <see cref="TransportRemoting"/>: <c>akka.actor.provider = remote</c>.</summary>
internal class RemoteProvider : SystemProvider
{
    internal sealed override IRemoting Connect(ActorSystemImpl system, ActorSystemSetup setup) =>
        new TransportRemoting(
            system,
            setup.Find<TransportSetup>()?.Create
                ?? throw new ConfigurationException("This runtime has no network of its own; pass a TransportSetup."));
}

/// <summary>Supplies the network that carries frames to other systems.</summary>
/// <param name="create">Makes the transport of one system.</param>
internal sealed class TransportSetup(Func<TransportSettings, ITransport> create) : Setup
{
    internal Func<TransportSettings, ITransport> Create => create;
}
