using KvStore.Node.Clients;

namespace KvStore.Node.Gateway;

/// <content>
/// The turns of its <see cref="ConnectionInbox"/> have no actor context on their thread, so it keeps its own, and its
/// behaviour.
/// </content>
internal sealed partial class ConnectionActor
{
    private readonly IActorContext _context = Context;
    private readonly ConnectionInbox _inbox;
    private Receive _behaviour;

    private new IActorRef Self => _inbox.Actor;

    protected override bool Receive(object message) => _behaviour(message);

    private new void Become(Receive behaviour) => _behaviour = behaviour;

    private void Stop()
    {
        _inbox.Close();
        _context.Stop(Self);
    }

    private void Close()
    {
        _isClosedInOrder = true;
        Stop();
    }

    private void Abort(EndReason reason)
    {
        _gateway.Clients.CountEnded(reason);
        Stop();
    }
}
