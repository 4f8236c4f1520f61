namespace KvStore.Actors.Remoting;

/// <summary>
/// Brings frames to other nodes, in order on each channel and at most once. There is no task and no await in it: what
/// happens is told to the handler, so that everything above it runs deterministically.
/// </summary>
internal interface ITransport
{
    /// <summary>This node, once it listens.</summary>
    PeerIdentity Self { get; }

    RemotingCounters Counters { get; }

    /// <summary>
    /// Begins to listen, and returns the address under which others reach this node, with the port really bound.
    /// </summary>
    Address Listen(ITransportHandler handler);

    /// <summary>
    /// The association with another node; always the same one for the same address. It connects when there is something
    /// to send.
    /// </summary>
    IAssociation Associate(Address remote);

    /// <summary>Sends what is queued, within a bounded time, closes everything, and then calls back once.</summary>
    void Close(Action closed);
}

/// <summary>The way to one other node. Thread-safe.</summary>
internal interface IAssociation
{
    Address Remote { get; }

    /// <summary>Which incarnation answered the last handshake; null before the first.</summary>
    PeerIdentity? Peer { get; }

    /// <summary>
    /// Queues a message and returns at once. Frames of one channel arrive in the order in which they were queued, or
    /// not at all: those queued or under way when a connection breaks are lost, and counted as far as they were still
    /// here.
    /// </summary>
    WriteResult Write(
        Channel channel,
        string recipient,
        string? sender,
        int serializerId,
        string manifest,
        ReadOnlySpan<byte> payload);

    /// <summary>
    /// Ends the connections and drops what is queued, as for a removed node. A later <see cref="Write"/> connects anew.
    /// </summary>
    void Disconnect(string reason);
}

/// <summary>What became of a message handed to <see cref="IAssociation.Write"/>.</summary>
internal enum WriteResult : byte
{
    Queued,

    /// <summary>
    /// The channel's buffer is full: the peer is slower than this node, or not there. Dropped and counted.
    /// </summary>
    BufferFull,

    /// <summary>
    /// The message is larger than <see cref="TransportSettings.MaxMessageBytes"/>, and is dropped.
    /// </summary>
    TooLarge,

    /// <summary>The transport is closing. Dropped and counted.</summary>
    Closed,
}

/// <summary>
/// Is told what happens on a transport. Calls about one connection come one after the other and in order; those about
/// different connections may come at the same time, on any thread. None of them may block.
/// </summary>
internal interface ITransportHandler
{
    /// <summary>Why a peer that calls is not to be let in, in words that it is told; null where it is.</summary>
    string? Objection(PeerIdentity peer) => null;

    void OnConnected(PeerIdentity peer, Channel channel, bool inbound);

    /// <summary>A message has arrived.</summary>
    void OnFrame(PeerIdentity from, scoped in InboundFrame frame);

    /// <summary>A connection was refused, or no node listens at its address.</summary>
    void OnFailed(Address? remote, bool inbound, string reason);
}
