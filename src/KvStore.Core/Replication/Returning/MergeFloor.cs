namespace KvStore.Core.Replication.Returning;

/// <summary>
/// Finds the clock above which a merge must stamp its writes, so that no replica takes them for collected ones. The
/// peers' reports give the lowest such clock. Without all of them, only the present clock is safe.
/// </summary>
internal sealed class MergeFloor(ReplicaContext context, Peers peers, Origins origins, ReturnMajority majority)
{
    private long? _waitsSinceMs;

    /// <summary>The next search begins a new wait.</summary>
    public void Reset() => _waitsSinceMs = null;

    /// <summary>The floor; null while it is worth waiting for a report, or for another replica's merge.</summary>
    /// <param name="stampedClock">The last clock that a merge of this replica has used.</param>
    public ulong? Find(ulong stampedClock)
    {
        var reports = peers.Registrations.AgreedReports();
        var hasAllReports = reports?.TrueForAll(static report => report.Status.Complete) == true;
        _waitsSinceMs ??= context.ElapsedMs;
        if (context.ElapsedMs < _waitsSinceMs + PatienceMs(hasAllReports))
            return null;
        if (!hasAllReports)
            return context.Clock.Last;
        return reports!.Select(static report => report.Status.CollectedClock)
            .Append(context.Watermark.Clock).Append(stampedClock).Max();
    }

    // A peer with a slow disk reports a registry late, because it must sync it first. It still sends receipts at once.
    private static bool IsSlow(Peer peer) => peer.Health.Disk is { Condition: not DiskCondition.Quick };

    private long PatienceMs(bool hasAllReports)
    {
        if (peers.All.Where(MayMergeFirst).Any(peer => !IsDeaf(peer)))
            return context.Settings.SilenceMs;
        if (hasAllReports)
            return 0;
        return MayAllReportSoon() ? context.Settings.RequestTimeoutMs : 0;
    }

    private bool MayAllReportSoon()
    {
        if (peers.All.Any(IsDeaf) || peers.All.Any(IsSlow))
            return false;
        return majority.MembersIn(peers.Registry)
            .TrueForAll(member => peers.Find(member.Incarnation) is { IsHeard: true });
    }

    // The peer hears no replica that has this registry, so it will agree no sooner than a silent peer would.
    private bool IsDeaf(Peer peer)
    {
        if (peers.Registrations.ReportOf(peer.ReplicaId)?.Status.Unheard is not { Count: > 0 } unheard)
            return false;
        var agreed = peers.Serving().Where(other => peers.Registrations.IsAgreed(other.Replica)).ToList();
        return agreed.Count > 0 && agreed.TrueForAll(other => unheard.Contains(other.Replica));
    }

    // Replicas that return together merge in the order in which they have loaded.
    private bool MayMergeFirst(Peer peer)
    {
        if (!peer.IsHeard || !peers.Serving().Any())
            return false;
        if (peers.Registry.FindCurrent(peer.Replica) is not { } entry)
            return false;
        if (peer.Ready)
            return MayHaveMergedUnseen(peer);
        if (peer.Health.IsStuck)
            return false;
        var own = peers.Registry.Find(context.Identity.ReplicaId);
        return !entry.Complete || RegisteredReplica.ByAge.Compare(entry, own) < 0;
    }

    // The peer's receipt is in a registry that has yet to arrive, or the writes that it names are still missing.
    private bool MayHaveMergedUnseen(Peer peer)
    {
        if (!peers.Registrations.IsAgreed(peer.Replica) && !IsSlow(peer))
            return true;
        return MergeReceipt.In(peers.Registry).Where(receipt => receipt.Last.Incarnation == peer.Replica)
            .Any(receipt => origins.AppliedOf(peer.Replica) < receipt.Number);
    }
}
