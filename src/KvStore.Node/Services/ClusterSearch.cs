namespace KvStore.Node.Services;

/// <summary>
/// Tells the operator which nodes a node waits for that finds no cluster. Only the first seed may found one, and a node
/// that is started without it would wait for ever, and say nothing.
/// </summary>
/// <param name="current">Returns the cluster of the current membership.</param>
/// <param name="seeds">The nodes that it asks.</param>
/// <param name="endpoints">Where it can be told what to do.</param>
/// <param name="log">The node's.</param>
internal sealed class ClusterSearch(
    Func<Cluster> current, IReadOnlyList<Address> seeds, NodeEndpoints endpoints, ILoggingAdapter log)
{
    /// <summary>Machines that are started together find each other in less.</summary>
    private const long PatienceMs = 10_000;

    /// <summary>Often enough for an operator who looks at the log later.</summary>
    private const long RepeatMs = 60_000;

    private long _nextMs = PatienceMs;
    private bool _hasFound = seeds.Count > 0 && seeds[0].Equals(current().SelfAddress);

    /// <summary>Time has passed since the start.</summary>
    public void Tick(long elapsedMs)
    {
        _hasFound |= current().SelfMember.Status != MemberStatus.Removed;
        if (_hasFound || elapsedMs < _nextMs)
            return;
        _nextMs = elapsedMs + RepeatMs;
        var self = current().SelfAddress;
        if (seeds.Count == 0)
        {
            log.Warning(
                "not in a cluster after {0} s: this node has no seed nodes, and serves once it is told to join a "
                + "node, or itself ({1}), with Cluster.Join or kv cluster join",
                elapsedMs / 1000,
                self);
            return;
        }
        log.Warning(
            "not in a cluster after {0} s: no seed node has accepted it, and only the first seed, {1}:{2}, founds "
            + "a cluster. Start that node. Or, if it can't be started and no other node runs, make this node found the "
            + "cluster: kv cluster join {3}:{4}{5}",
            [
                elapsedMs / 1000,
                seeds[0].Host!,
                seeds[0].Port!,
                self.Host!,
                self.Port!,
                endpoints.Gateway is { } gateway ? $" --at {gateway}" : "",
            ]);
    }
}
