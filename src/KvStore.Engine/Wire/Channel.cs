namespace KvStore.Engine.Wire;

/// <summary>
/// Each channel is a connection of its own, so that a backlog of data can never delay heartbeats until a healthy node
/// looks dead.
/// </summary>
internal enum Channel : byte
{
    /// <summary>What actors say to each other.</summary>
    Data = 0,

    /// <summary>Heartbeats, gossip and the like: little, and urgent.</summary>
    Control = 1,

    /// <summary>One message to a node of another cluster; only the Akka.NET transport has this channel.</summary>
    Outside = 2,
}

/// <summary>Who is at the other end: its address, and which of the incarnations there.</summary>
internal sealed record PeerIdentity(Address Address, int Uid);
