using KvStore.Engine;
using KvStore.Loop;

namespace KvStore.Node.Gateway;

/// <summary>
/// The way of a request's messages to its connection's actor. If sender and actor share a loop, they wait in a plain
/// queue and get a turn like that of the mailbox, which costs less. Otherwise they go to the mailbox.
/// </summary>
/// <param name="actor">The actor.</param>
/// <param name="home">The loop that runs all turns of the actor; null for none.</param>
/// <param name="receive">Its behaviour, which must not use the thread's actor context.</param>
internal sealed class ConnectionInbox(IActorRef actor, PollLoop? home, Receive receive) : IThreadPoolWorkItem
{
    // A connection has one batch and one send in flight, and its transport bounds the input.
    private readonly Queue<object> _messages = new();
    private PollLoop? _loop;
    private bool _isScheduled;
    private bool _isClosed;

    public IActorRef Actor => actor;

    /// <summary>Announces that all input comes from one loop, so that none can overtake another.</summary>
    public void ReadsOn(PollLoop loop) => _loop = loop == home ? loop : null;

    /// <summary>Drops the messages that wait, and all later ones on the loop. Call it in the actor's turn.</summary>
    public void Close() => _isClosed = true;

    /// <summary>Called by any thread.</summary>
    public void Tell(object message)
    {
        if (_loop is null || PollLoop.Current != _loop)
        {
            actor.Tell(message, ActorRefs.NoSender);
            return;
        }
        _messages.Enqueue(message);
        if (_isScheduled)
            return;
        _isScheduled = true;
        ActorEngine.RunAsTurn(this);
    }

    /// <inheritdoc/>
    public void Execute()
    {
        try
        {
            while (_messages.TryDequeue(out var message))
                _ = !_isClosed && receive(message);
        }
        catch (Exception error)
        {
            // The actor throws it again, for its supervisor.
            Close();
            actor.Tell(new Status.Failure(error), ActorRefs.NoSender);
        }
        finally
        {
            _isScheduled = false;
        }
    }
}
