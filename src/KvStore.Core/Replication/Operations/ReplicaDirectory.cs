namespace KvStore.Core.Replication.Operations;

/// <summary>The registered replicas and the peers, described for people.</summary>
internal sealed class ReplicaDirectory(
    ReplicaContext context, Registrations registrations, Peers peers, Origins origins)
{
    /// <summary>The peers, ordered by member.</summary>
    public IReadOnlyList<PeerView> Peers =>
        [.. peers.All.Select(View).OrderBy(static p => p.Member, StringComparer.Ordinal)];

    /// <summary>
    /// The registered replicas, this one included, ordered by name and store; of one that has come back as another only
    /// that.
    /// </summary>
    public IReadOnlyList<RegisteredView> Replicas =>
        [.. registrations.Registry.Entries
            .Where(static e => MergeReceipt.Of(e) is null)
            .Where(e => !e.Forgotten || !registrations.Registry.Current.Any(c => c.Name == e.Name))
            .Select(View)
            .OrderBy(static v => v.Name, StringComparer.Ordinal)
            .ThenBy(static v => v.ReplicaId)];

    /// <summary>
    /// The registered replicas that tombstones wait for: those that are away, and those that have not said yet that
    /// they know this registry; ordered by name and store.
    /// </summary>
    public IReadOnlyList<RegisteredView> Awaited =>
        [.. registrations.Registry.Current
            .Where(e => e.ReplicaId != context.Identity.ReplicaId)
            .Where(e => peers.StateOf(e) == ReplicaState.Away || !registrations.IsAgreed(e.Incarnation))
            .Select(View)
            .OrderBy(static v => v.Name, StringComparer.Ordinal)
            .ThenBy(static v => v.ReplicaId)];

    /// <summary>
    /// The name of the node that has an incarnation; where the registry no longer knows it, the id in hexadecimal.
    /// </summary>
    public string NameOf(IncarnationId incarnation) => incarnation == context.Identity.Incarnation
        ? context.Identity.Name
        : registrations.Registry.Entries.FirstOrDefault(e => e.Incarnation == incarnation && e.Name != "")?.Name
            ?? $"{incarnation:x16}";

    private RegisteredView View(RegisteredReplica entry) =>
        Describe(entry) with { Votes = entry is { Votes: true, Forgotten: false } };

    private RegisteredView Describe(RegisteredReplica entry)
    {
        var state = peers.StateOf(entry);
        var self = context.Identity.Incarnation;
        if (entry.ReplicaId == context.Identity.ReplicaId)
        {
            var synced = origins.Synced[self].Number;
            return new RegisteredView(entry.Name, entry.ReplicaId, entry.Incarnation, state, 0, synced, 0);
        }
        if (registrations.ReportOf(entry.ReplicaId) is not { Status: var status })
            return new RegisteredView(
                entry.Name, entry.ReplicaId, entry.Incarnation, state, -1, -1, peers.AwayMs(entry));
        var lag = origins.Vector().Sum(held => Math.Max(0, held.Value.Number - status.Applied[held.Key].Number));
        return new RegisteredView(
            entry.Name, entry.ReplicaId, entry.Incarnation, state, lag, status.Synced[self].Number,
            peers.AwayMs(entry));
    }

    private PeerView View(Peer peer) =>
        new(
            peer.Replica,
            peer.Member,
            peer.Name,
            peer.Ready,
            peer.IsReachable,
            peer.Progress.Acknowledged,
            Math.Min(peer.Health.StatusAgeMs, context.ElapsedMs),
            peer.Gateway)
        {
            StartedMs = peer.StartedMs,
            IsEmpty = peer is { Complete: false, Entries: 0 },
        };
}
