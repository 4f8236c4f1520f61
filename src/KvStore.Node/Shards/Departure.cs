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
    /// <summary>Time for this node's heartbeat to tell the nodes of other groups to open no new link to it.</summary>
    public const long NoticeMs = 500;

    private readonly List<IActorRef> _waiting = [];
    private long? _askedMs;

    /// <summary>Whether other nodes may still send commands to this node.</summary>
    public Func<bool> HasCallers { get; set; } = static () => false;

    /// <summary>Takes an <see cref="AwaitPeers"/>, and answers it once no peer needs this node.</summary>
    public void Await(IActorRef sender)
    {
        _waiting.Add(sender);
        _askedMs ??= replica.ElapsedMs;
        Observe();
    }

    /// <summary>Answers once they have. Called with the store's timer, behind a flush.</summary>
    public void Observe()
    {
        if (_waiting.Count == 0 || !replica.HasDelivered(replica.Status.LastNumber)
            || !replica.Leadership.HasHandedOver || HasCallers()
            || (replica.Groups.IsActive && replica.ElapsedMs - _askedMs < NoticeMs))
            return;
        foreach (var asker in _waiting)
            asker.Tell(Done.Instance);
        _waiting.Clear();
    }
}
