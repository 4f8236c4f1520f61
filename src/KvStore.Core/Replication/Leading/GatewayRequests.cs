using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Replication.Leading;

/// <summary>The requests of one gateway that the leader knows.</summary>
internal sealed class GatewayRequests
{
    private readonly PriorityQueue<IncomingRequest, long> _byId = new();

    public Dictionary<long, IncomingRequest> Known { get; } = [];

    public PriorityQueue<IncomingRequest, long> Waiting { get; } = new();

    /// <summary>Requests that were parked, served or not. The floor does not apply to them.</summary>
    public SortedDictionary<long, IncomingRequest> Parked { get; } = [];

    public long LeasesCheckedAtMs { get; set; }

    public List<ForwardReply> Unsent { get; } = [];

    /// <summary>Requests below this id are ignored.</summary>
    public long Floor { get; private set; }

    /// <summary>One more than the greatest id so far.</summary>
    public long NextId { get; private set; }

    public long WaitingBytes { get; set; }

    public long ReplyBytes { get; set; }

    public VersionVector? Covered { get; set; }

    public void Add(IncomingRequest request)
    {
        Known.Add(request.Id, request);
        _byId.Enqueue(request, request.Id);
        Waiting.Enqueue(request, request.Id);
        WaitingBytes += request.Payload.Length;
        NextId = Math.Max(NextId, request.Id + 1);
    }

    public void ForgetBelow(long floor)
    {
        Floor = Math.Max(Floor, floor);
        while (_byId.TryPeek(out var request, out var id) && id < Floor)
        {
            _byId.Dequeue();
            if (!Parked.ContainsKey(id))
                Forget(request);
        }
    }

    /// <summary>Makes the floor apply to a parked request again.</summary>
    public void Release(IncomingRequest request)
    {
        if (Parked.Remove(request.Id) && request.Id < Floor)
            Forget(request);
    }

    private void Forget(IncomingRequest request)
    {
        Known.Remove(request.Id);
        ReplyBytes -= request.ReservedBytes;
        request.IsForgotten = true;
    }
}
