using KvStore.Search.Aggregation;
using KvStore.Search.Expressions;
using KvStore.Search.Model;

namespace KvStore.Search.Queries;

// An aggregation runs on the client's node. It scans the index in pages, and a batch of writes is indexed between two
// pages. Rows stream up to the first GROUPBY, SORTBY or LIMIT, which keeps only its accumulators or its best rows
// (Fold). Pages come in id order, which differs between nodes, so that step orders its rows and groups by key (Rank).
// The index itself does a leading count, limit or sort by one number. A vector clause selects all of its hits at once.
//
// Hits from other nodes are pulled in stateless parts (Fetch). A scan begins again if slots move, or if another copy of
// the index replies.
//
// A cursor over the results of GROUPBY keeps its rows. A cursor over documents keeps only keys, and each read loads
// those that still match. Keys mean the same on every node, so such a cursor outlasts a failover, a slot move or a
// rebuilt index.
// * Without SORTBY or LIMIT, it uses keyset pagination: it keeps a window of keys, and selects the next window in
//   another pass over the matches.
// * A sorted cursor selects all of its keys at once (KeySorter), because a changed value could move a document from one
//   window to another.
// * A transaction or script cannot wait for other groups. So a cursor over their documents also loads all rows when it
//   opens, and keeps that copy for such reads, unless the copy would be too large.

/// <summary>FT.AGGREGATE, or FT.CURSOR READ of documents. It pulls hits from a source, a page at a time.</summary>
/// <param name="request">The aggregation.</param>
/// <param name="cursors">The node's cursors.</param>
/// <param name="read">The cursor to read, with the wanted count; null to run the request from its start.</param>
internal sealed class AggregateQuery(AggregateRequest request, Cursors cursors, KeyCursor? read = null)
{
    private KeyCursor? _claimed;

    public AggregateRequest Request => request;

    /// <summary>True if other groups own documents, so that a cursor needs a <see cref="KeyCursor.Copy"/>.</summary>
    public bool NeedsCopy { get; init; }

    /// <summary>True if another connection has read or deleted the cursor since this run began.</summary>
    public bool IsOutdated => _claimed is not null && !cursors.IsCurrent(_claimed);

    public IEnumerable<Until> Run(QueryRun run, IHitSource source)
    {
        if (read is not null)
            return Continue(run, source, read);
        return request.KeyPlan is { } plan ? Open(run, source, plan) : Answer(run, source);
    }

    // The finishing work runs on any thread, and may be repeated.
    private static IEnumerable<Until> Evaluate(QueryRun run, IHitSource source, Plan plan, Action<Table, Budget> finish)
    {
        if (plan.IsScan)
            return Scan(run, source, () => new Fold(plan), finish);
        return source.Get(new(FetchKind.Select, plan.Selection.Limit))
            .Concat(run.Await(
                budget => finish(plan.Run(source.Read(budget), new(budget, QueryMemory.RowsBytes)), budget)));
    }

    private static IEnumerable<Until> Scan<T>(
        QueryRun run, IHitSource source, Func<IPageSink<T>> begin, Action<T, Budget> finish)
    {
        IPageSink<T>? sink = null;
        do
        {
            run.KeepOnly(sink?.Bytes ?? 0);
            foreach (var wait in source.Get(new(FetchKind.Scan, int.MaxValue)))
                yield return wait;
            // Only the first page can be repeated, by beginning with a new sink.
            var earlier = sink;
            foreach (var wait in run.Await(budget => Add(earlier ?? begin(), budget), mayRepeat: earlier is null))
                yield return wait;
        }
        while (source.HasMore);

        void Add(IPageSink<T> to, Budget budget)
        {
            sink = to;
            to.Add(source.Read(budget).Items, budget);
            if (!source.HasMore)
                finish(to.Finish(budget), budget);
        }
    }

    // A sorted cursor selects all of its keys now. Windows would repeat or skip a document whose value changes.
    private static IEnumerable<Until> SelectKeys(QueryRun run, IHitSource source, Plan plan, Action<KeyList, long> keep)
    {
        var (selection, window) = (plan.Selection, CursorRead.WindowOf(run));
        if (plan is { IsInKeyOrder: false, Steps: [] } && selection.Limit > window && !selection.UsesVectors())
            return Scan(run, source, () => new KeySorter(selection), (sorted, _) => keep(sorted.Keys, sorted.Total));
        return Evaluate(run, source, plan.IsInKeyOrder ? plan.FirstKeys(window) : plan, (table, budget) =>
        {
            var isLast = !plan.IsInKeyOrder || table.Total <= table.Rows.Count;
            keep(new(table.Rows, isLast, new Allowance(budget)), table.Total);
        });
    }

    private IEnumerable<Until> Answer(QueryRun run, IHitSource source) =>
        Evaluate(run, source, request.Plan, (table, budget) =>
        {
            var write = request.Answer(table, budget);
            run.Reply = request.HasCursor ? write : run.WriteAhead(write, budget);
        });

    private IEnumerable<Until> Open(QueryRun run, IHitSource source, Plan plan)
    {
        KeyCursor? cursor = null;
        foreach (var wait in SelectKeys(run, source, plan, Keep))
            yield return wait;
        foreach (var wait in NeedsCopy ? new CursorRead(run, source, cursors, cursor!).TryCopy() : [])
            yield return wait;
        foreach (var wait in run.Reply is null ? new CursorRead(run, source, cursors, cursor!).Run() : [])
            yield return wait;

        void Keep(KeyList keys, long total) => cursor = new(request.Cursor!, request, keys, total);
    }

    private IEnumerable<Until> Continue(QueryRun run, IHitSource source, KeyCursor cursor)
    {
        _claimed = cursors.Claim(cursor.Id, isReading: () => !run.IsOver);
        foreach (var wait in new CursorRead(run, source, cursors, _claimed with { Options = cursor.Options }).Run())
            yield return wait;
    }
}
