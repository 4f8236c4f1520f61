namespace KvStore.Core.Replication.Metadata;

/// <summary>
/// Anti-entropy for indexes: descends another node's <see cref="IndexTree"/> where the hashes differ, and fetches the
/// entries in pages. One request to each node is in flight, so a slow link is not flooded.
/// </summary>
internal sealed class IndexPulls(ReplicaContext context)
{
    /// <summary>A page is merged in one turn, which then takes a few milliseconds.</summary>
    private const int PageBytes = 256 * 1024;

    /// <summary>Sending such a subtree costs less than another round trip.</summary>
    private const int SmallSubtreeBytes = 4 * 1024;

    /// <summary>An answer counts as lost after this time.</summary>
    private const long RetryMs = 1_000;

    /// <summary>A node that has caused no new request for this time has gone.</summary>
    private const long GiveUpMs = 3 * RetryMs;

    // When each open request was sent. At most one for each member.
    private readonly Dictionary<IncarnationId, long> _askedMs = [];
    private bool _hasCaughtUp;

    /// <summary>True while it pulls, until it has once had all indexes of a serving node.</summary>
    public bool IsCatchingUp => !_hasCaughtUp && _askedMs.Values.Any(ms => context.ElapsedMs - ms < GiveUpMs);

    /// <summary>Forgets all progress, because the indexes were discarded.</summary>
    public void Reset()
    {
        _hasCaughtUp = false;
        _askedMs.Clear();
    }

    public void Start(IncarnationId from, IndexTree own)
    {
        foreach (var (node, ms) in _askedMs)
        {
            if (context.ElapsedMs - ms >= (node == from ? RetryMs : GiveUpMs))
                _askedMs.Remove(node);
        }
        if (!_askedMs.ContainsKey(from))
            Ask(from, [IndexTree.Root], own);
    }

    public void Answer(IndexRequest request, IndexTree own)
    {
        var (entries, rest, bytes) = (new List<IndexEntry>(), new List<int>(), 0);
        foreach (var (node, hash) in request.Subtrees.DistinctBy(static digest => digest.Node))
        {
            var subtree = own.At(node);
            if (subtree.Hash == hash)
                continue;
            if (bytes >= PageBytes)
            {
                rest.Add(node);
            }
            // The asker needs all of a subtree that it has nothing of.
            else if (subtree.IsLeaf || subtree.SizeBytes <= (hash == 0 ? PageBytes : SmallSubtreeBytes))
            {
                entries.AddRange(subtree.Entries);
                bytes += subtree.SizeBytes;
            }
            else
            {
                rest.AddRange(IndexTree.ChildrenOf(node));
            }
        }
        var update = new IndexUpdate(context.Identity.Incarnation, context.Map.Lineage, IndexTree.Of(entries));
        var digests = DigestsOf(rest.Where(node => own.At(node).Count > 0), own);
        context.Outbox.SendAtOnce(request.Replica, new IndexAnswer(update, digests, context.Stage.IsServing));
    }

    /// <summary>Goes on after an answer whose entries were merged.</summary>
    public void Continue(IndexAnswer answer, IndexTree own)
    {
        var from = answer.Update.Replica;
        // Each node is asked in another order, so that concurrent pulls share the work.
        var differing = answer.Rest.Where(digest => own.At(digest.Node).Hash != digest.Hash)
            .Select(static digest => digest.Node).OrderBy(node => (ulong)node ^ from.Value).ToList();
        if (differing.Count > 0)
            Ask(from, differing, own);
        else if (_askedMs.Remove(from))
            _hasCaughtUp |= answer.IsServing;
    }

    private static IndexDigest[] DigestsOf(IEnumerable<int> nodes, IndexTree own) =>
        [.. nodes.Select(node => new IndexDigest(node, own.At(node).Hash))];

    private void Ask(IncarnationId from, IEnumerable<int> nodes, IndexTree own)
    {
        _askedMs[from] = context.ElapsedMs;
        context.Outbox.SendWithoutData(from, new IndexRequest(context.Identity.Incarnation, DigestsOf(nodes, own)));
    }
}
