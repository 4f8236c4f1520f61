using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Sharding;
using KvStore.Node.Replication;
using KvStore.Node.Shards;

namespace KvStore.Node.Forming;

/// <summary>Tells the owner of a spare when <see cref="SpareWatch"/> has placed it. Used on the store's turn.</summary>
internal sealed class SpareService(
    int factor,
    bool waitsForMajority,
    Groups groups,
    PeerDirectory peers,
    TaskCompletionSource<string> placed,
    ILoggingAdapter log)
{
    /// <summary>Nodes that are started together are placed in less, so only a spare that stays one says so.</summary>
    private const long PatienceMs = 30_000;

    private readonly SpareWatch _watch = new(factor, waitsForMajority);
    private bool _hasReported;

    public void Tick(long elapsedMs)
    {
        if (placed.Task.IsCompleted || peers.IsLeaving)
            return;
        var members = peers.Members.ToDictionary(
            static m => PeerDirectory.Key(m.UniqueAddress),
            static m => GroupRoles.GroupOf(m.Roles),
            StringComparer.Ordinal);
        var live = groups.Present.ToList();
        if (_watch.Observe(groups.Self, groups.Map, live, members, elapsedMs) is { } group)
        {
            log.Info("placed in group {0}: restarting as one of its nodes", group);
            placed.TrySetResult(group);
        }
        else if (elapsedMs >= PatienceMs && !_hasReported)
        {
            _hasReported = true;
            Report(spares: live.Count, hasGroup: members.Values.Any(static g => g != SlotMap.SpareGroup));
        }
    }

    private void Report(int spares, bool hasGroup)
    {
        if (waitsForMajority && !hasGroup && !new Voters(factor).IsMajority(spares))
        {
            log.Warning(
                "this node is a spare: a new cluster needs a majority of {0} nodes, and it sees {1}. Start the others, "
                    + "or restart the waiting nodes with kv.cluster.wait-for-majority = off",
                factor,
                spares);
            return;
        }
        log.Info(
            "this node is a spare: it waits for a group with fewer than {0} nodes, or for {0} spares to form one",
            factor);
    }
}
