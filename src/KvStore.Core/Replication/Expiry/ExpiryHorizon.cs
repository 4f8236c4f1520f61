using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Expiry;

/// <summary>
/// Tells which expired values can no longer be renewed, so that their tombstones may be collected. One status of each
/// registered replica shows entries that all of them had, and a time that all of them had reached. None of them renews
/// such an entry after that status, so its expiry is final once everything that they wrote before it has arrived.
/// Every replica then logs that, and only afterwards is the tombstone collected.
/// </summary>
internal sealed class ExpiryHorizon(
    ReplicaContext context, Registrations registrations, Origins origins, Tail tail, FinalExpiry final)
{
    private Candidate? _candidate;
    private ExpiryBound _own;

    /// <summary>The expiries that are final on the disk of every replica, so that their tombstones may go.</summary>
    public ExpiryBound Collectable { get; private set; }

    /// <summary>Moves the horizon if it can. All gone origins must be closed.</summary>
    /// <param name="reports">The latest statuses of all other registered replicas.</param>
    /// <param name="commonClock">The watermark that these statuses give.</param>
    public void Advance(List<ReplicaReport> reports, ulong commonClock)
    {
        var logged = reports.Aggregate(final.Synced, static (all, report) => all.Within(report.Status.FinalExpiry));
        // Replicas report the bound with the highest clock, so a later one must not have a lower clock.
        if (_candidate?.Registry != registrations.Registry.Hash || TryAdopt(_candidate))
            Propose(reports, Math.Max(commonClock, logged.Clock));
        // A peer's horizon does not say that the renewals before it have arrived here.
        Collectable = logged.Within(_own);
    }

    /// <summary>Forgets the horizon, because the keyspace was discarded.</summary>
    public void Clear() => (_candidate, _own, Collectable) = (null, default, default);

    private void Propose(List<ReplicaReport> reports, ulong commonClock)
    {
        _candidate = new(
            registrations.Registry.Hash,
            reports.Aggregate(context.NowMs, static (least, report) => Math.Min(least, report.Status.NowMs)),
            commonClock,
            [
                .. reports.Select(static r => (r.Status.Replica, r.Status.Applied[r.Status.Replica].Number)),
                (registrations.CommitOrigin, tail.LastProposed(reports.Select(static r => r.Status))),
            ]);
        TryAdopt(_candidate);
    }

    private bool TryAdopt(Candidate candidate)
    {
        if (candidate.Written.Any(written => origins.AppliedOf(written.Origin) < written.Number))
            return false;
        _own = new(candidate.TimeMs, candidate.Clock);
        final.Adopt(_own);
        return true;
    }

    private sealed record Candidate(
        ulong Registry, long TimeMs, ulong Clock, IReadOnlyList<(IncarnationId Origin, long Number)> Written);
}
