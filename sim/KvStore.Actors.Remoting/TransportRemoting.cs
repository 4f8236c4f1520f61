using KvStore.Actors.Event;
using KvStore.Actors.Serialization;

namespace KvStore.Actors.Remoting;

/// <summary>
/// Connects a system to others over an <see cref="ITransport"/>: serializes what leaves, resolves the recipients of
/// arriving messages, and drops, with a line in the log and a count, what cannot be carried. It has no thread of its
/// own.
/// </summary>
internal sealed partial class TransportRemoting : IRemoting
{
    private readonly ActorSystemImpl _system;
    private readonly ITransport _transport;
    private readonly ILoggingAdapter _log;
    private readonly Incarnations _incarnations = new();

    private readonly bool _isUntrusting;

    // Written once, by the cluster, before anything is received.
    private int? _serializerOfStrangers;

    // Written by Start and Stop, read by the connections' threads.
    private volatile bool _isRunning;

    /// <summary>Binds, so that the address is known before any path is made.</summary>
    internal TransportRemoting(ActorSystemImpl system, Func<TransportSettings, ITransport> factory)
    {
        _system = system;
        _unserializable = new LogGate(system.Time);
        _undeserializable = new LogGate(system.Time);
        _unsent = new LogGate(system.Time);
        _strangers = new LogGate(system.Time);
        _quarantined = new LogGate(system.Time);
        _contradictions = new LogGate(system.Time);
        _log = new LoggingAdapter(system, $"Remoting({system.Name})", typeof(TransportRemoting));
        Uid = (int)system.NextUid();
        _isUntrusting = system.Settings.Config.GetBoolean("akka.remote.untrusted-mode");
        Settings = TransportSettings.Read(system.Settings.Config, system.Name, Uid);
        _transport = factory(Settings);
        LocalAddress = _transport.Listen(this);
    }

    public Address LocalAddress { get; }

    internal TransportSettings Settings { get; }

    /// <summary>This incarnation's number, the same in handshakes and in the cluster.</summary>
    internal int Uid { get; }

    internal RemotingCounters Counters => _transport.Counters;

    internal IActorRefProvider Provider => _system.Provider;

    public IInternalActorRef RefFor(ActorPath path) => path.Address is { HasGlobalScope: true, Port: not null }
        ? new RemoteActorRef(this, path)
        : (IInternalActorRef)_system.Provider.Missing(path);

    public void Start()
    {
        _isRunning = true;
        _log.Info("Listening on {0}", LocalAddress);
    }

    public void Stop(Action stopped)
    {
        _isRunning = false;
        _log.Debug("Closing {0}", LocalAddress);
        _transport.Close(() =>
        {
            _log.Debug("Closed {0}", LocalAddress);
            stopped();
        });
    }

    internal IAssociation AssociationWith(Address address) => _transport.Associate(address);

    /// <summary>
    /// In <c>untrusted-mode</c>, hears only the members that the cluster names; other nodes say only what
    /// <paramref name="joining"/> reads, or they could never become any.
    /// </summary>
    internal void HearOnlyMembers(Serializer joining)
    {
        if (!_isUntrusting)
            return;
        _serializerOfStrangers = joining.Identifier;
        _incarnations.HearOnlyMembers();
    }

    /// <summary>The cluster has a member there, so the messages of its actors are delivered.</summary>
    internal void OnMember(PeerIdentity node) => _incarnations.OnMember(node);

    /// <summary>
    /// The cluster has removed an incarnation: what its actors still say is dropped, and nothing is queued for it any
    /// longer. Its successor on the same address is left alone. See <see cref="Incarnations"/> for what that means for
    /// a process that joins again.
    /// </summary>
    internal void Quarantine(PeerIdentity node)
    {
        if (_incarnations.OnRemoved(node))
            AssociationWith(node.Address).Disconnect("the node was removed from the cluster");
    }
}
