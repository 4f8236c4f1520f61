namespace KvStore.Core.Replication.MutationStreams;

/// <summary>
/// Causal order between replicas: a message carries its sender's <see cref="Position"/>, and the receiver acts on it
/// once it <see cref="Covers"/> that.
/// </summary>
public sealed class Causality
{
    private readonly ReplicaContext _context;
    private readonly Peers _peers;
    private readonly Origins _origins;
    private readonly Backfills _backfills;

    internal Causality(ReplicaContext context, Peers peers, Origins origins, Backfills backfills)
    {
        (_context, _peers, _origins, _backfills) = (context, peers, origins, backfills);
    }

    /// <summary>
    /// The mutations applied here without a gap, except those that every replica is known to have. Mutations beyond a
    /// gap are left out, because no live replica may be able to fill it.
    /// </summary>
    public VersionVector Position()
    {
        var marks = new List<KeyValuePair<IncarnationId, OriginMark>>();
        if (_origins.Pending.Last > 0)
            marks.Add(new(_context.Identity.Incarnation, new OriginMark(_origins.Pending.Last, Clock: 0)));
        foreach (var (origin, progress) in _origins.Others)
        {
            if (progress.Applied > _context.Watermark.Collected[origin].Number)
                marks.Add(new(origin, new OriginMark(progress.Applied, Clock: 0)));
        }
        return new VersionVector(marks);
    }

    /// <summary>Whether this replica has applied everything that it can ever get of a position.</summary>
    public bool Covers(VersionVector position)
    {
        ArgumentNullException.ThrowIfNull(position);
        foreach (var (origin, mark) in position.Marks)
        {
            if (Lacks(origin, mark.Number))
                return false;
        }
        return true;
    }

    /// <summary>
    /// The same for the position of a peer. A forgotten peer may have writes beyond a closed origin, which it merges
    /// later, so they would overwrite whatever ran without them. A lost leader may have some that will be dropped.
    /// </summary>
    public bool CoversPeer(VersionVector position, IncarnationId holder) =>
        Covers(position) && !(IsLeftBehind(holder) && IsAnyMissing(position));

    /// <summary>Asks peers for the missing mutations of a position. Call it when they are overdue.</summary>
    public void Fetch(VersionVector position)
    {
        ArgumentNullException.ThrowIfNull(position);
        foreach (var (origin, mark) in position.Marks)
        {
            if (Lacks(origin, mark.Number))
                _origins.Of(origin).Announce(mark.Number);
        }
        _backfills.RequestAll();
    }

    /// <summary>The same for the position of a known peer, which is asked if the origin is hard to reach.</summary>
    public void Fetch(VersionVector position, IncarnationId holder)
    {
        _backfills.NoteHolder(holder, position);
        Fetch(position);
    }

    internal bool Lacks(IncarnationId origin, long number)
    {
        if (!IsMissing(origin, number) || _origins.Find(origin) is { IsClosed: true })
            return false;
        return IsMissing(origin, _origins.Boundaries.EndOf(origin));
    }

    private bool IsLeftBehind(IncarnationId holder) =>
        _origins.Boundaries.EndOf(holder) != long.MaxValue
        || (_peers.Find(holder) is { } peer && _peers.IsForgotten(peer));

    private bool IsAnyMissing(VersionVector position) => position.Any(mark => IsMissing(mark.Key, mark.Value.Number));

    private bool IsMissing(IncarnationId origin, long number) =>
        origin != _context.Identity.Incarnation
        && _origins.AppliedOf(origin) < number
        && _context.Watermark.Collected[origin].Number < number;
}
