namespace KvStore.Core.Replication.Sharding;

// The next holder of a lock in one group must see the data that the last holder wrote in another. So a receiver waits
// for the dependencies in its own group, and passes the others on. Any replica that the new holder reads then waits for
// that data. This costs a message 24 bytes for each node that has written recently (ForeignWrites). Anti-entropy and
// slot moves carry no dependencies.
//
// A replica does not wait for the writes of a node that it does not hear. So a connection that uses another group's
// leader also sends its other commands there, unless its replica reports a link to that leader (NodeChooser).

/// <summary>
/// Causal order between groups, by a vector clock: the recent writes of other groups that this node's clients may have
/// seen. Requests, replies, mutations and published messages carry it. Their receiver merges it into its own, and first
/// waits for the part that belongs to its own group.
/// </summary>
public sealed class Dependencies
{
    /// <summary>Enough for several backfills. After it, the writes may be lost with their node.</summary>
    public const long MaxWaitMs = 2_000;

    private readonly ReplicaContext _context;
    private readonly NodeDirectory _directory;
    private readonly Causality _causality;
    private VersionVector? _overdue;

    internal Dependencies(ReplicaContext context, NodeDirectory directory, Causality causality) =>
        (_context, _directory, _causality) = (context, directory, causality);

    /// <summary>The recent writes of other groups. Empty with one group.</summary>
    public VersionVector Position => _context.ForeignWrites.Position;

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
                _context.ForeignWrites.Merge(origin, mark.Number);
            else if (_causality.Lacks(origin, mark.Number) && MayStillArrive(node))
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
        foreach (var origin in _context.ForeignWrites.Origins)
        {
            if (_directory.Find(origin) is null && _directory.GroupOfCommits(origin) is null)
                _context.ForeignWrites.Remove(origin);
        }

        _context.ForeignWrites.Tick();
        if (_overdue is not null && Learn(_overdue).Count == 0)
            _overdue = null;
    }

    // The writes of a silent node may be lost with it. Commits have no node, and are stored by a majority.
    private bool MayStillArrive(NodeHeartbeat? writer) => writer is null || _directory.Heard.Contains(writer);
}
