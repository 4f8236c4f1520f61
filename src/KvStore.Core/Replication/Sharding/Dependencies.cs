namespace KvStore.Core.Replication.Sharding;

/// <summary>
/// Causal order between groups, by a vector clock: the recent writes of other groups that this node's clients may have
/// seen. Requests, replies, mutations and published messages carry it. Their receiver merges it into its own, and first
/// waits for the part that belongs to its own group.
/// </summary>
public sealed class Dependencies
{
    /// <summary>Enough for several backfills. After it, the writes may be lost with their node.</summary>
    public const long MaxWaitMs = 2_000;

    /// <summary>An older write has been replicated, or nobody waits for it any more.</summary>
    private const long RecentMs = 5_000;

    /// <summary>The newest marks that a message carries, which take 12 KiB.</summary>
    private const int MaxMarks = 512;

    private readonly ReplicaContext _context;
    private readonly NodeDirectory _directory;
    private readonly Causality _causality;

    // One for each member of another group. An old one stays, or its echo from a third node would look recent.
    private readonly Dictionary<IncarnationId, (long Number, long GrownAtMs)> _marks = [];
    private VersionVector? _position = VersionVector.Empty;
    private VersionVector? _overdue;

    internal Dependencies(ReplicaContext context, NodeDirectory directory, Causality causality) =>
        (_context, _directory, _causality) = (context, directory, causality);

    /// <summary>The recent writes of other groups. Empty with one group.</summary>
    public VersionVector Position => _position ??= ListRecent();

    /// <summary>
    /// Merges another node's knowledge. Returns the writes of this group's live replicas that are not here yet.
    /// </summary>
    public VersionVector Learn(VersionVector position)
    {
        ArgumentNullException.ThrowIfNull(position);
        List<KeyValuePair<IncarnationId, OriginMark>>? lacking = null;
        foreach (var (origin, mark) in position.Marks)
        {
            var node = _directory.Find(origin);
            if ((node?.Group ?? _directory.GroupOfCommits(origin)) is not { } group)
                continue;
            if (group != _context.Settings.Group.Name)
                Merge(origin, mark.Number);
            else if (_causality.Lacks(origin, mark.Number) && (node is null || _directory.IsAlive(origin)))
                (lacking ??= []).Add(new(origin, mark));
        }

        return lacking is null ? VersionVector.Empty : new(lacking);
    }

    /// <summary>
    /// Whether to stop waiting for a result of <see cref="Learn"/>. Once a wait has run out, this replica is far
    /// behind, and nothing waits until it has those writes.
    /// </summary>
    public bool MayProceed(VersionVector lacking, long waitedMs)
    {
        if (_overdue is not null || _causality.Covers(lacking))
            return true;
        _overdue = waitedMs >= MaxWaitMs ? lacking : null;
        return _overdue is not null;
    }

    internal void Tick()
    {
        foreach (var (origin, _) in _marks)
        {
            if (_directory.Find(origin) is null && _directory.GroupOfCommits(origin) is null)
                _marks.Remove(origin);
        }

        if (_position is { Count: > 0 })
            _position = null;
        if (_overdue is not null && Learn(_overdue).Count == 0)
            _overdue = null;
    }

    private void Merge(IncarnationId origin, long number)
    {
        if (number > _marks.GetValueOrDefault(origin).Number)
            (_marks[origin], _position) = ((number, _context.ElapsedMs), null);
    }

    private VersionVector ListRecent()
    {
        var recent = new List<KeyValuePair<IncarnationId, OriginMark>>(_marks.Count);
        foreach (var (origin, (number, grownAtMs)) in _marks)
        {
            if (_context.ElapsedMs - grownAtMs < RecentMs)
                recent.Add(new(origin, new(number, Clock: 0)));
        }

        return new(recent.Count <= MaxMarks
            ? recent
            : recent.OrderByDescending(mark => _marks[mark.Key].GrownAtMs).Take(MaxMarks));
    }
}
