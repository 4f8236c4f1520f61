using KvStore.Commands.Sessions;

namespace KvStore.Commands.Remote.Caller;

/// <summary>
/// Bounds the heavy requests that a link's callee has not answered. Others wait before they are sent, so that they take
/// no memory there and light requests overtake them. Each waiting connection gets an equal share of the bytes.
/// </summary>
/// <param name="limitBytes">No heavy request is sent while this much is unanswered.</param>
internal sealed class RequestCredit(long limitBytes)
{
    /// <summary>A callee that answers none for this long gets them all, so that they time out together.</summary>
    private const long PatienceMs = 2_000;

    private readonly PriorityQueue<Turn, (long FinishBytes, long Order)> _waiting = new();
    private long _usedBytes;
    private long _servedBytes;
    private long _order;
    private long _unansweredMs;

    public IEnumerable<ClientSession> Waiting =>
        _waiting.UnorderedItems.Where(static w => w.Element.IsAwaited).Select(static w => w.Element.Client.Session);

    private long RoomBytes => _unansweredMs < PatienceMs ? limitBytes - _usedBytes : long.MaxValue;

    /// <summary>Whether a heavy request of this connection would have to wait.</summary>
    public bool Holds(ClientRoutes client) =>
        client.Turn?.Credit == this ? !client.Turn.IsOver : _waiting.Count > 0 || RoomBytes <= 0;

    /// <summary>Queues a connection. One that has left to send replies or pushes keeps its place.</summary>
    public ISuspension Await(ClientRoutes client, long bytes)
    {
        if (client.Turn?.Credit != this)
            _waiting.Enqueue(client.Turn = new(this, client, bytes), (_servedBytes + bytes, _order++));
        return client.Turn;
    }

    public void Charge(SessionHandle handle, long bytes)
    {
        handle.Charge = (this, bytes);
        _usedBytes += bytes;
    }

    public void Refund(long bytes) => (_usedBytes, _unansweredMs) = (_usedBytes - bytes, 0);

    /// <summary>Wakes the connections that there is room for. Call it after every input.</summary>
    public void Settle()
    {
        if (_waiting.Count > 0)
            Wake(RoomBytes);
    }

    public void Tick(long passedMs) => _unansweredMs += _usedBytes > 0 ? passedMs : 0;

    /// <summary>Lets the waiting connections choose a link again.</summary>
    public void End() => Wake(long.MaxValue);

    private void Wake(long roomBytes)
    {
        while (roomBytes > 0 && _waiting.TryDequeue(out var turn, out var place))
        {
            (turn.IsOver, _servedBytes) = (true, place.FinishBytes);
            if (!turn.IsAwaited)
                continue;
            roomBytes -= turn.Bytes;
            turn.Client.Wake();
        }
    }

    /// <summary>A connection's place in the queue.</summary>
    internal sealed class Turn(RequestCredit credit, ClientRoutes client, long bytes) : IAdmissionWait
    {
        public RequestCredit Credit => credit;

        public ClientRoutes Client => client;

        public long Bytes => bytes;

        /// <summary>False if its command was admitted again meanwhile, and went another way.</summary>
        public bool IsAwaited => client.Session.Waiting == this;

        public bool IsOver { get; set; }

        public bool IsBlocked => false;

        public bool HasBegun => false;

        public bool IsWoken => true;
    }
}
