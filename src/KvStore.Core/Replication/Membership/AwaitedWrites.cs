namespace KvStore.Core.Replication.Membership;

/// <summary>
/// The mutations and proposed entries that replicas had reported at one moment. Writing goes on, so a wait for their
/// latest numbers might never end.
/// </summary>
/// <param name="registrations">Names the origin of committed entries.</param>
/// <param name="ownUndecided">The number of this replica's undecided entry; 0 for none.</param>
/// <param name="lacks">Whether this replica still lacks an origin's mutations up to a number.</param>
internal sealed class AwaitedWrites(
    Registrations registrations, long ownUndecided, Func<IncarnationId, long, bool> lacks)
{
    private readonly List<(IncarnationId Replica, VersionVector Applied, long Undecided)> _reports = [];
    private readonly ulong _registry = registrations.Registry.Hash;

    /// <summary>False once the registry has changed, so that a replica may be missing from the reports.</summary>
    public bool IsCurrent => _registry == registrations.Registry.Hash;

    /// <summary>Whether to wait also for the mutations that a replica had applied from other origins.</summary>
    public bool OfAllOrigins { get; init; }

    public AwaitedWrites Of(List<ReplicaReport> reports)
    {
        _reports.AddRange(
            reports.Select(static r => (r.Status.Replica, r.Status.Applied, r.Status.Vote.Undecided.Number)));
        return this;
    }

    public AwaitedWrites Of(List<Peer> peers)
    {
        _reports.AddRange(peers.Select(static peer => (peer.Replica, peer.Vector, peer.Vote.Undecided.Number)));
        return this;
    }

    /// <summary>Whether the mutations are applied here, and the entries decided.</summary>
    /// <param name="from">The peers whose reports still count; null for all.</param>
    public bool HaveArrived(List<Peer>? from = null)
    {
        var lastEntry = ownUndecided;
        foreach (var (replica, applied, undecided) in _reports)
        {
            if (from?.Exists(peer => peer.Replica == replica) == false)
                continue;
            if (applied.Any(mark => (OfAllOrigins || mark.Key == replica) && lacks(mark.Key, mark.Value.Number)))
                return false;
            lastEntry = Math.Max(lastEntry, Math.Max(applied[registrations.CommitOrigin].Number, undecided));
        }
        return !lacks(registrations.CommitOrigin, lastEntry);
    }
}
