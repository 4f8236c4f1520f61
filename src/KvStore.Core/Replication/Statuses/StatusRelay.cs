namespace KvStore.Core.Replication.Statuses;

/// <summary>
/// Passes statuses between peers that do not reach each other. No majority would forget either of them, so their
/// tombstones would otherwise stay for as long as the link is broken.
/// </summary>
internal sealed class StatusRelay(ReplicaContext context, Registrations registrations, Peers peers, Connectivity links)
{
    /// <summary>Sends each peer with tombstones the statuses that it misses; false if there are none.</summary>
    public bool Send()
    {
        var heard = peers.All.Where(peer => peer.Ready && peer.IsHeard && registrations.IsAgreed(peer.Replica))
            .Select(peer => registrations.ReportOf(peer.ReplicaId)?.Status).OfType<ReplicaStatus>().ToList();
        var hasSent = false;
        foreach (var to in heard.Where(static status => status.HasTombstones).Select(static status => status.Replica))
        {
            foreach (var status in heard.Where(status => status.Replica != to && links.Misses(to, status.Replica)))
            {
                context.Outbox.SendAtOnce(to, new RelayedStatus(context.Identity.Incarnation, status));
                hasSent = true;
            }
        }
        return hasSent;
    }
}
