using KvStore.Engine.Seam;
using KvStore.Engine.Transport;

namespace KvStore.Engine.Membership;

/// <summary>Reaches nodes of other clusters through the transport, below Akka's associations and quarantine.</summary>
/// <param name="endpoint">Null with any other transport; the line is closed then.</param>
/// <param name="joinInstead">Moves the node to another cluster.</param>
internal sealed class OutsideLine(PeerEndpoint? endpoint, Action<IReadOnlyCollection<Address>> joinInstead)
    : IOutsideLine
{
    /// <summary>Messages that the store has not read yet. Senders repeat theirs, so more are dropped.</summary>
    private const int MaxUnread = 256;

    // Written by the watcher of the current membership, read by the store.
    private volatile Address[] _removed = [];
    private int _unread;

    public bool IsOpen => endpoint is not null;

    public IReadOnlyCollection<Address> RemovedAddresses => _removed;

    /// <summary>Remembers where a removed member was, since a split may have left it alive.</summary>
    public void OnRemoved(Address address)
    {
        if (address != endpoint?.Address)
            _removed = [address, .. _removed.Where(known => known != address).Take(KnownMembers.MaxAddresses - 1)];
    }

    public void Listen(IActorRef listener) => endpoint?.OnOutside = (from, content) =>
    {
        if (Interlocked.Increment(ref _unread) <= MaxUnread)
            listener.Tell(new OutsideMessage(from, content), ActorRefs.NoSender);
        else
            Interlocked.Decrement(ref _unread);
    };

    public (Address From, ReadOnlyMemory<byte> Content)? Read(object message)
    {
        if (message is not OutsideMessage outside)
            return null;
        Interlocked.Decrement(ref _unread);
        return (outside.From, outside.Content);
    }

    public void Tell(Address to, byte[] content) => endpoint?.TellOutside(to, content);

    public void JoinInstead(IReadOnlyCollection<Address> others) => joinInstead(others);

    private sealed record OutsideMessage(Address From, byte[] Content) : INoSerializationVerificationNeeded;
}
