namespace KvStore.Actors;

/// <summary>Handles a message; false means unhandled.</summary>
public delegate bool Receive(object message);

/// <summary>What can start actors and find them.</summary>
public interface IActorRefFactory
{
    /// <summary>Starts an actor below this one; without a name it gets <c>$a</c>, <c>$b</c>, …</summary>
    /// <exception cref="InvalidActorNameException">The name is taken or is no path element.</exception>
    IActorRef ActorOf(Props props, string? name = null);

    /// <summary>The actor that is at <paramref name="actorPath"/> when a message arrives there.</summary>
    ActorSelection ActorSelection(ActorPath actorPath);

    /// <summary>The actor at a path, which is absolute with or without an address, or relative to this actor.</summary>
    ActorSelection ActorSelection(string actorPath);
}

/// <summary>What can watch actors.</summary>
public interface ICanWatch
{
    /// <summary>
    /// Asks for <see cref="Terminated"/> when <paramref name="subject"/> has stopped, also if it has already.
    /// </summary>
    /// <exception cref="NotSupportedException">The subject is an actor of another node.</exception>
    IActorRef Watch(IActorRef subject);

    /// <summary>Takes a watch back; a <see cref="Terminated"/> that is on its way is dropped.</summary>
    IActorRef Unwatch(IActorRef subject);
}

/// <summary>What an actor can do beside receiving. Valid on the actor's turn only.</summary>
public interface IActorContext : IActorRefFactory, ICanWatch
{
    /// <summary>The actor itself.</summary>
    IActorRef Self { get; }

    /// <summary>Its supervisor.</summary>
    IActorRef Parent { get; }

    /// <summary>How the actor is made.</summary>
    Props Props { get; }

    /// <summary>The sender of the current message; dead letters where it has none.</summary>
    IActorRef Sender { get; }

    /// <summary>The system it lives in.</summary>
    ActorSystem System { get; }

    /// <summary>The child of that name, or <see cref="Nobody"/>.</summary>
    IActorRef Child(string name);

    /// <summary>The children that have not stopped.</summary>
    IEnumerable<IActorRef> GetChildren();

    /// <summary>Stops a child, or this actor, after its current message.</summary>
    void Stop(IActorRef child);
}

/// <summary>Short forms of <see cref="IActorRefFactory"/>.</summary>
public static class ActorRefFactoryExtensions
{
    /// <summary>Starts an actor that needs no arguments.</summary>
    public static IActorRef ActorOf<TActor>(this IActorRefFactory factory, string? name = null)
        where TActor : ActorBase, new() => factory.ActorOf(Props.Create<TActor>(), name);
}
