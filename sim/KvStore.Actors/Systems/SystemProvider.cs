namespace KvStore.Actors;

/// <summary>
/// What makes a system reach beyond its process. Remoting and cluster supply one each; the system finds it through
/// <see cref="ProviderSelection"/>, and knows neither of them.
/// </summary>
internal abstract class SystemProvider
{
    /// <summary>Connects a system to others; called once, before any path is made.</summary>
    /// <exception cref="ConfigurationException">A setting is out of its range.</exception>
    internal abstract IRemoting Connect(ActorSystemImpl system, ActorSystemSetup setup);

    /// <summary>Called once the guardians have started and the connection listens.</summary>
    internal virtual void OnStarted(ActorSystemImpl system)
    {
    }
}

/// <summary>
/// The connection to other systems. References it hands out implement <see cref="IInternalActorRef"/>: they send user
/// messages, and refuse system messages.
/// </summary>
internal interface IRemoting
{
    /// <summary>This system's address as others reach it; known before any actor is started.</summary>
    Address LocalAddress { get; }

    /// <summary>
    /// The reference to an actor elsewhere. The path carries a foreign address, and a uid where it is known.
    /// </summary>
    IInternalActorRef RefFor(ActorPath path);

    /// <summary>Called once the guardians are there: listening may begin.</summary>
    void Start();

    /// <summary>
    /// Called when every actor has stopped, or the system could not start. Sends what is queued, and then calls back
    /// once.
    /// </summary>
    void Stop(Action stopped);
}
