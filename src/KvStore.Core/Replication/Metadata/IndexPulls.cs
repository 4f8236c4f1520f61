namespace KvStore.Core.Replication.Metadata;

// The definition of a search index is the text of the commands that made it. It replicates as a function library does:
// the last change of a name wins. Above level one, a leader commits each change before it spreads (Route).
//
// Indexes are part of the head of a DefinitionSet, which is logged and sent whole, until a change splits the set. From
// then on they are in a Merkle tree by name (IndexTree):
// * A change logs and sends only its own entries. The catalog finds them by comparing two versions of the tree.
// * A node whose status has another hash is sent the head, and then pulls the subtrees that differ. A starting node
//   finishes that before it serves.
// * A later IndexesItem in the log does not repeat earlier changes, so only a peer can replace a damaged one.
// * The latest DefinitionSet.MaxIndexes deletions are remembered. A node that has missed more may bring an index back.

/// <summary>
/// Anti-entropy for indexes: descends another node's <see cref="IndexTree"/> where the hashes differ, and fetches the
/// entries in pages. Of the answers to a request and its retries only the first leads to another request, so a slow
/// link is not flooded.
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

    // The unanswered requests. At most one for each member.
    private readonly Dictionary<IncarnationId, (long Number, long SentMs)> _open = [];
    private long _lastNumber;
    private bool _hasCaughtUp;

    /// <summary>True while it pulls, until it has once had all indexes of a serving node.</summary>
    public bool IsCatchingUp => !_hasCaughtUp && _open.Values.Any(open => context.ElapsedMs - open.SentMs < GiveUpMs);

    /// <summary>Forgets all progress, because the indexes were discarded.</summary>
    public void Reset()
    {
        _hasCaughtUp = false;
        _open.Clear();
    }

    public void Start(IncarnationId from, IndexTree own)
    {
        if (!_open.TryGetValue(from, out var open))
            Ask(from, ++_lastNumber, [IndexTree.Root], own);
        else if (context.ElapsedMs - open.SentMs >= RetryMs)
            Ask(from, open.Number, [IndexTree.Root], own);
        foreach (var (node, (_, sentMs)) in _open)
        {
            if (context.ElapsedMs - sentMs >= GiveUpMs)
                _open.Remove(node);
        }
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
        context.Outbox.SendAtOnce(
            request.Replica, new IndexAnswer(update, digests, context.Stage.IsServing) { Number = request.Number });
    }

    /// <summary>Goes on after an answer whose entries were merged.</summary>
    public void Continue(IndexAnswer answer, IndexTree own)
    {
        var from = answer.Update.Replica;
        if (!_open.TryGetValue(from, out var open) || open.Number != answer.Number)
            return;
        _open.Remove(from);
        // Each node is asked in another order, so that concurrent pulls share the work.
        var differing = answer.Rest.Where(digest => own.At(digest.Node).Hash != digest.Hash)
            .Select(static digest => digest.Node).OrderBy(node => (ulong)node ^ from.Value).ToList();
        if (differing.Count > 0)
            Ask(from, ++_lastNumber, differing, own);
        else
            _hasCaughtUp |= answer.IsServing;
    }

    private static IndexDigest[] DigestsOf(IEnumerable<int> nodes, IndexTree own) =>
        [.. nodes.Select(node => new IndexDigest(node, own.At(node).Hash))];

    private void Ask(IncarnationId from, long number, IEnumerable<int> nodes, IndexTree own)
    {
        _open[from] = (number, context.ElapsedMs);
        context.Outbox.SendWithoutData(
            from, new IndexRequest(context.Identity.Incarnation, DigestsOf(nodes, own)) { Number = number });
    }
}
