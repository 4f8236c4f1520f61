using KvStore.Serving.Sessions;

namespace KvStore.Node.Clients;

/// <summary>A message that may end or resume a client's waiting command.</summary>
internal interface IClientEvent : INoSerializationVerificationNeeded;

/// <summary>
/// A connection for which the store keeps state, such as watched keys, has ended. If this is lost, the state stays for
/// as long as the store lives.
/// </summary>
internal sealed record ClientGone(ClientSession Session) : IClientEvent;

/// <summary>
/// A client has ended its input during a blocking command, which must stop waiting. If this is lost, the next tick
/// notices.
/// </summary>
internal sealed record ClientLeft(ClientSession Session) : IClientEvent;

/// <summary>
/// Asks the store to answer with <see cref="Done"/> once its peers have every write that was accepted here. A node that
/// gets no answer leaves anyway, and its peers get the rest when it is back.
/// </summary>
internal sealed record AwaitPeers : INoSerializationVerificationNeeded
{
    public static readonly AwaitPeers Instance = new();
}

/// <summary>
/// Asks the store of a draining node to answer with <see cref="Done"/> once no sentinel names it as the master. A node
/// that gets no answer closes its connections anyway.
/// </summary>
internal sealed record AwaitSuccessor : INoSerializationVerificationNeeded
{
    public static readonly AwaitSuccessor Instance = new();
}

/// <summary>To a connection: its claim is granted. To the store: a reply that waits may have room.</summary>
internal sealed record RoomGranted : INoSerializationVerificationNeeded
{
    public static readonly RoomGranted Instance = new();
}
