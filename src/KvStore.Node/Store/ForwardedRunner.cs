using KvStore.Commands.Forwarding;
using KvStore.Core.Replication.Leading;
using KvStore.Node.Shards;

namespace KvStore.Node.Store;

/// <summary>
/// Runs other nodes' requests while this one is the leader. Like a local client's, each reply waits until the log has
/// the writes. The leader's bounds on requests and replies also bound this queue. Used on the store's turn.
/// </summary>
internal sealed class ForwardedRunner(Shard shard, ForwardedExecutor executor)
{
    private readonly List<(IncomingRequest Request, byte[] Reply)> _ran = [];
    private readonly Queue<(long Items, IncomingRequest Request, byte[] Reply)> _awaitingLog = new();

    /// <summary>Runs the requests that may run, and sends the replies that may leave.</summary>
    public void RunWaiting()
    {
        var (leadership, log) = (shard.Replica.Leadership, shard.Log);
        if (!shard.AwaitsClockReservation)
            RunRequests();
        else if (leadership.HasRequests)
            ExtendClockReservation();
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
        while (shard.Replica.Leadership.TryTake(out var request))
        {
            var reply = executor.Run(request);
            shard.Replica.Leadership.Reserve(request, reply.Length);
            _ran.Add((request, reply));
        }
        if (_ran.Count == 0)
            return;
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
