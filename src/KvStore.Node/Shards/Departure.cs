using KvStore.Core.Replication;
using KvStore.Node.Clients;
using KvStore.Node.Log;

namespace KvStore.Node.Shards;

/// <summary>
/// A node that is about to leave stays until its peers have what its clients were told is written, and follow
/// another leader. Used on the store's turn.
/// </summary>
internal sealed class Departure(Replica replica)
{
    /// <summary>Time for heartbeats or sentinels to tell others to open no new connection to this node.</summary>
    public const long NoticeMs = 500;

    private readonly List<IActorRef> _waiting = [];
    private long? _askedMs;
    private IActorRef? _gateway;
    private long? _lastLedMs;

    /// <summary>Whether other nodes may still send commands to this node.</summary>
    public Func<bool> HasCallers { get; set; } = static () => false;

    /// <summary>Takes an <see cref="AwaitPeers"/>, and answers it once no peer needs this node.</summary>
    public void Await(IActorRef sender)
    {
        _waiting.Add(sender);
        _askedMs ??= replica.ElapsedMs;
        Observe();
    }

    /// <summary>Answers an <see cref="Clients.AwaitSuccessor"/> once the clients know the leader.</summary>
    public void AwaitSuccessor(IActorRef sender)
    {
        _gateway = sender;
        ObserveHandover();
    }

    /// <summary>Answers those whose wait is over. Called with the store's timer, after a flush.</summary>
    public void Observe()
    {
        ObserveHandover();
        if (_waiting.Count == 0 || !replica.HasDelivered(replica.Status.LastNumber)
            || !replica.Leadership.HasHandedOver || HasCallers()
            || (replica.Groups.IsActive && replica.ElapsedMs - _askedMs < NoticeMs))
            return;
        foreach (var asker in _waiting)
            asker.Tell(Done.Instance);
        _waiting.Clear();
    }

    private void ObserveHandover()
    {
        if (_gateway is null)
            return;
        if (!replica.Leadership.HasHandedOver)
            _lastLedMs = replica.ElapsedMs;
        if (replica.ElapsedMs - _lastLedMs < NoticeMs)
            return;
        _gateway.Tell(Done.Instance);
        _gateway = null;
    }
}
