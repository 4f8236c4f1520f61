using KvStore.Protocol.Resp;
using KvStore.Search.Indexing;
using KvStore.Search.Language;
using KvStore.Search.Live;
using KvStore.Search.Model;

namespace KvStore.Search.Queries;

/// <summary>FT.INFO. A part is the members of <see cref="IndexFigures"/> in their order.</summary>
internal sealed class InfoQuery(IndexSchema schema, GraphUpkeep graphs) : IndexQuery<IndexFigures>
{
    /// <summary>It waits this long for recent writes, and otherwise reports that the index is behind.</summary>
    private const int PatienceMs = 100;

    private static readonly Selection CountAll =
        new(new Query.All()) { Limit = 0, Order = Order.ByKey, NeedsScores = false };

    protected override IEnumerable<Until> Find(IndexView view, bool isPart, List<IndexFigures> results)
    {
        view.IgnoresUnreadable = true;
        var (index, isReady, counts) = (view.Index, view.CatchUp(), new List<long>());
        yield return () => isReady() || view.Run.ElapsedMs >= PatienceMs;
        var figures = index.Figures with { Progress = view.HasCaughtUp() ? 1 : index.Progress, Uses = index.Uses };
        // A failure may quote its value.
        if (figures.LastFailedKey is { } key && !view.IsVisible(key))
            figures = figures with { LastFailure = null, LastFailedKey = null };
        foreach (var wait in view.HasCaughtUp() ? view.Ask(Count, counts) : CountKeys(view, counts))
            yield return wait;
        results.Add(figures with { Documents = counts.Sum(), Unlinked = graphs.UnlinkedOf(index) });
    }

    protected override Action<ReplyWriter> Answer(List<IndexFigures> results, Budget budget)
    {
        var total = results.Aggregate(static (a, b) => new(
            a.Documents + b.Documents, Math.Max(a.Terms, b.Terms), a.Bytes + b.Bytes, a.VectorBytes + b.VectorBytes,
            Math.Min(a.Progress, b.Progress), a.Failures + b.Failures, a.LastFailure ?? b.LastFailure,
            a.LastFailedKey ?? b.LastFailedKey, Math.Max(a.Uses, b.Uses), a.Unlinked + b.Unlinked));
        return reply => IndexReport.Write(reply, schema, total);
    }

    protected override void Write(BinaryWriter to, IndexFigures result, Budget budget)
    {
        to.Write(result.Documents);
        to.Write(result.Terms);
        to.Write(result.Bytes);
        to.Write(result.VectorBytes);
        to.Write(result.Progress);
        to.Write(result.Failures);
        WriteOptional(to, result.LastFailure);
        WriteOptional(to, result.LastFailedKey);
        to.Write(result.Uses);
        to.Write(result.Unlinked);
    }

    protected override IndexFigures Read(BinaryReader from) => new(
        from.ReadInt64(), from.ReadInt64(), from.ReadInt64(), from.ReadInt64(), from.ReadDouble(), from.ReadInt64(),
        ReadOptional(from), ReadOptional(from), from.ReadInt64(), from.ReadInt64());

    private static long Count(DocumentIndex documents, Func<string, bool>? isVisible, Budget budget) =>
        isVisible is null ? documents.Count : documents.Select(CountAll, isVisible, budget).Total;

    // The count must not lag behind the writes: LangChain numbers new keys from it, and would overwrite documents.
    private IEnumerable<Until> CountKeys(IndexView view, List<long> counts)
    {
        var (keys, passed) = (new ChangedKeys(), 0L);
        for (ulong? cursor = 0; cursor is not null || keys.Count > 0;)
        {
            // With tens of millions of keys, an estimate is better than no reply.
            if (view.Run.ElapsedMs > view.Run.TimeoutMs / 2d)
            {
                counts.Add(counts.Sum() * Math.Max(0, view.Index.Keyspace.Count - passed) / Math.Max(passed, 1));
                yield break;
            }

            var (budget, count) = (view.Run.NewBudget(), 0);
            if (keys.Count == 0)
                cursor = view.Index.Backlog.Scan(cursor!.Value, keys, budget, ref passed);
            while (keys.Count > 0 && budget.Steps < view.Run.StepsPerSlice)
            {
                var key = keys.Take();
                if (view.IsVisible(key) && (schema.Filter is null || view.Read(key, budget).Fields is not null))
                    count++;
            }

            counts.Add(count);
            yield return view.Run.NextTurn();
        }
    }
}
