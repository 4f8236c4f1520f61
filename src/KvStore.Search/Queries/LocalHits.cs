using KvStore.Protocol.Resp;
using KvStore.Search.Aggregation;
using KvStore.Search.Language;
using KvStore.Search.Model;

namespace KvStore.Search.Queries;

/// <summary>Serves an aggregation's fetches from this node's index.</summary>
internal sealed class LocalHits(IndexView view, AggregateRequest request) : IHitSource
{
    private List<Hits> _found = [];
    private int? _next;
    private int _skipped;

    // Null for a scan, whose hits have no order.
    private Selection? _ordered;

    public bool HasMore => _next is not null;

    public int Groups => 1;

    public IEnumerable<Until> Get(Fetch fetch) => Find(fetch with { From = _next ?? 0 }, isPart: false);

    public Hits Read(Budget budget) => _ordered is null ? _found[0] : HitFinder.Cut(_found, _ordered, _skipped, budget);

    /// <summary>
    /// Answers another node with three values: the name of the numbering that the index's ids belong to, the id at
    /// which a scan continues or else -1, and the hits.
    /// </summary>
    public IEnumerable<Until> AnswerPart(Fetch fetch, string numbering) =>
        Find(fetch, isPart: true).Concat(view.Run.Finish(budget =>
        {
            var writeHits = new HitsQuery(request).Encode(_found, budget);
            return reply => Write(reply, numbering, writeHits);
        }));

    private void Write(ReplyWriter reply, string numbering, Action<ReplyWriter> writeHits)
    {
        reply.Array(3);
        reply.Bytes(numbering);
        reply.Integer(_next ?? -1);
        writeHits(reply);
    }

    private IEnumerable<Until> Find(Fetch fetch, bool isPart)
    {
        var selection = fetch.SelectionOf(request);
        view.Index.Uses += fetch is { Kind: FetchKind.Select or FetchKind.Scan, From: 0 } ? 1 : 0;
        // A transaction has the store to itself, and must see writes that are not in the index's pages.
        var isScan = fetch.Kind == FetchKind.Scan && view.Run.MayWait;
        (_found, _next, _ordered) = ([], null, isScan ? null : selection);
        _skipped = HitFinder.SkippedBy(selection, isPart);
        var after = fetch is { Kind: FetchKind.KeysAfter, Keys: [var key] } ? key : null;
        var finder = new HitFinder(view, selection with { Offset = _skipped }, after);
        return isScan ? finder.Scan(fetch.From, _found, next => _next = next) : finder.Find(_found);
    }
}
