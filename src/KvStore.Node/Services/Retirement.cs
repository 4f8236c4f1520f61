using KvStore.Core.Replication.Messages;
using KvStore.Node.Disk;
using KvStore.Node.Shards;

namespace KvStore.Node.Services;

/// <summary>
/// Does the steps of this node's removal that are outside the replica: its clients, its folder and its exit.
/// Used on the store's turn.
/// </summary>
internal sealed class Retirement(NodeEnvironment node, Shard shard, ILoggingAdapter log)
{
    private RemovalStep _step;
    private long _sinceMs;
    private Task? _exit;

    /// <summary>True once the node only waits for its exit, and must not look for a cluster.</summary>
    public bool IsDone => _step == RemovalStep.Removed;

    public void Tick()
    {
        var removals = shard.Replica.Removals;
        if (removals.Own.Step != _step)
        {
            (_step, _sinceMs) = (removals.Own.Step, shard.Replica.ElapsedMs);
            log.Info("{0}", _step switch
            {
                RemovalStep.None => $"the removal of this node has stopped: {removals.Own.Detail}",
                RemovalStep.Removed => "this node is removed, and leaves the cluster",
                _ => $"removing this node: {removals.Own.Detail}",
            });
        }
        if (_step == RemovalStep.Clients && TryDrain())
            removals.ClientsDrained();
        else if (_step == RemovalStep.Folder)
            removals.FolderMarked(node.Disk is FileDisk disk ? RemovalMark.Write(disk) : null);
        else if (removals.MayExit)
            _exit ??= CoordinatedShutdown.Get(node.Runtime.System).Run(CoordinatedShutdown.ClrExitReason.Instance);
    }

    // As at a shutdown, except that the port stays open for the operator.
    private bool TryDrain()
    {
        var (endpoints, nowMs) = (node.Endpoints, shard.Replica.ElapsedMs);
        if (endpoints.IsStopping)
            return nowMs - _sinceMs >= Departure.NoticeMs && !shard.Departure.HasCallers();
        endpoints.IsDraining |= node.Clients.Sessions.Any(static session => session.IsWorker);
        if (!endpoints.IsDraining || nowMs - _sinceMs >= NodeEndpoints.WorkersPatience.TotalMilliseconds)
            (endpoints.IsStopping, _sinceMs) = (true, nowMs);
        return false;
    }
}
