using KvStore.Loop;

namespace KvStore.Node.Polling;

/// <summary>What an actor tells itself when the sockets of one round have been served.</summary>
internal sealed class Reminder(IActorRef actor, object message) : IThreadPoolWorkItem
{
    /// <summary>Called on the actor's turn. Without a loop the message stands behind all that is queued.</summary>
    public void TellAtEndOfRound()
    {
        if (PollLoop.Current is { } loop)
            loop.AtEndOfRound(this);
        else
            Execute();
    }

    /// <summary>The same after all sockets that are ready, which may take many rounds.</summary>
    public void TellAfterReadySockets()
    {
        if (PollLoop.Current is { } loop)
            loop.Post(this);
        else
            Execute();
    }

    /// <inheritdoc/>
    public void Execute() => actor.Tell(message, actor);
}
