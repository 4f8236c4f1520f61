using KvStore.Commands.Forwarding;
using KvStore.Commands.Messaging;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Leading;
using KvStore.Node.Shards;

namespace KvStore.Node.Store;

/// <summary>
/// Runs other nodes' requests while this one is the leader. Like a local client's, each reply waits until the log has
/// the writes. The leader's bounds on requests and replies also bound this queue. Used on the store's turn.
/// </summary>
internal sealed class ForwardedRunner(Shard shard, ForwardedExecutor executor, PeerLinks links)
{
    private readonly List<(IncomingRequest Request, byte[] Reply)> _ran = [];

    // Requests that changed the script cache. Other requests need not wait behind them.
    private readonly Queue<(ISuspension Peers, IncomingRequest Request, byte[] Reply)> _awaitingPeers = new();
    private readonly Queue<(long Items, IncomingRequest Request, byte[] Reply)> _awaitingLog = new();

    /// <summary>True if parked requests have been served, and need <see cref="RunWaiting"/>.</summary>
    public bool HasServed => executor.Served.Count > 0;

    /// <summary>Runs the requests that may run, and sends the replies that may leave.</summary>
    public void RunWaiting()
    {
        var (leadership, log) = (shard.Replica.Leadership, shard.Log);
        if (!shard.AwaitsClockReservation)
            RunRequests();
        else if (leadership.HasRequests)
            ExtendClockReservation();
        if (HasServed)
            AwaitLog();
        while (_awaitingPeers.TryPeek(out var announced) && announced.Peers.IsOver)
        {
            _awaitingPeers.Dequeue();
            _awaitingLog.Enqueue((log.Awaited, announced.Request, announced.Reply));
        }
        while (_awaitingLog.TryPeek(out var first) && (first.Items <= log.Answerable || log.IsBlocked))
        {
            _awaitingLog.Dequeue();
            if (first.Items <= log.Answerable)
                leadership.Answer(first.Request, first.Reply);
            else
                leadership.Fail(first.Request);
        }
        if (leadership.HasReplies)
            shard.SendReplies();
    }

    private void RunRequests()
    {
        var firstChange = links.LastChange;
        while (shard.Replica.Leadership.TryTake(out var request))
        {
            var lastChange = links.LastChange;
            if (executor.Run(request) is not { } reply)
                continue;
            shard.Replica.Leadership.Reserve(request, reply.Length);
            if (links.LastChange == lastChange)
                _ran.Add((request, reply));
            else
                _awaitingPeers.Enqueue((links.AwaitPeers(), request, reply));
        }
        if (_ran.Count > 0 || links.LastChange != firstChange)
            AwaitLog();
    }

    private void AwaitLog()
    {
        while (executor.Served.TryDequeue(out var served))
            _ran.Add(served);
        shard.Drain();
        foreach (var (request, reply) in _ran)
            _awaitingLog.Enqueue((shard.Log.Awaited, request, reply));
        _ran.Clear();
    }

    private void ExtendClockReservation()
    {
        shard.Replica.Persistence.ExtendClockReservation();
        shard.Drain();
    }
}
