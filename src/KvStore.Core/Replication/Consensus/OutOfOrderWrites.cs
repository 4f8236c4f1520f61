namespace KvStore.Core.Replication.Consensus;

/// <summary>
/// Writes that a replica holds beyond a gap in their origin's numbers. A round may read them, but no position names
/// them. Another replica has them once the gap is filled there, or else after a sync session with their holder.
/// </summary>
internal sealed class OutOfOrderWrites(
    ReplicaContext context, Registrations registrations, Peers peers, Origins origins)
{
    /// <summary>The <see cref="OriginProgress.BeyondMark"/> of each origin that has such writes here.</summary>
    public VersionVector Held()
    {
        List<KeyValuePair<IncarnationId, OriginMark>>? marks = null;
        foreach (var (origin, progress) in origins.Others)
        {
            if (!progress.HoldsBeyond || origin == registrations.CommitOrigin || IsClosed(origin))
                continue;
            marks ??= [];
            marks.Add(new(origin, progress.BeyondMark));
        }

        return marks is null ? VersionVector.Empty : new VersionVector(marks);
    }

    /// <summary>Whether this replica has all that another one's <see cref="Held"/> named.</summary>
    public bool Covers(IncarnationId holder, VersionVector held)
    {
        if (held.Count == 0 || holder == context.Identity.Incarnation)
            return true;
        var gathered = peers.Find(holder)?.Sync.GatheredBeyond ?? VersionVector.Empty;
        foreach (var (origin, mark) in held.Marks)
        {
            if (gathered[origin].Number < mark.Number && !HasUpTo(origin, mark.Clock))
                return false;
        }

        return true;
    }

    /// <summary>Schedules the session that brings them, unless they are covered.</summary>
    public void Fetch(IncarnationId holder, VersionVector held)
    {
        if (Covers(holder, held) || peers.Find(holder) is not { } peer)
            return;
        peer.Sync.Want(held);
    }

    private bool HasUpTo(IncarnationId origin, ulong clock) =>
        origin == context.Identity.Incarnation || IsClosed(origin) || origins.Find(origin)?.Mark.Clock >= clock;

    // A leader's writes beyond a gap are dropped with its boundary, and so must not spread.
    private bool IsClosed(IncarnationId origin) => context.Watermark.Collected[origin].IsClosed
        || origin == context.Term?.Leader || origins.Boundaries.IsDecided(origin);
}
