using System.Text;
using KvStore.Core.Replication.Tiering;
using KvStore.Core.Storage;
using KvStore.Search.Documents;
using KvStore.Search.Model;

namespace KvStore.Search.Queries;

/// <summary>
/// Selects a group's hits, and loads their values in slices. A hit that has changed since it was selected is tested
/// again, so its values always match the query. If too few remain, it begins again with spare hits.
/// </summary>
internal sealed class HitFinder(IndexView view, Selection selection, string? after = null)
{
    /// <summary>The hits of one group. They take about 100 MB before their values are loaded.</summary>
    private const int MaxHits = 2_000_000;

    /// <summary>A scan returns about this much for each of <see cref="QueryRuns.HitsPerPage"/>: 4 MiB in all.</summary>
    public const int ScannedBytesPerHit = 1024;

    /// <summary>A scan's first page is this much smaller, since the size of the values is not known yet.</summary>
    private const int FirstPageDivisor = 16;

    private const int BytesPerHit = 120;
    private const int BytesPerValue = 48;
    private const int StepsPerSortedHit = 30;

    private readonly ValueLoader _loader = new(view.Index.Schema, selection.Load);

    // A transaction or script cannot wait, and reads cold values at once.
    private readonly KeyFetches? _fetches =
        view.Run.MayWait && !selection.Load.IsEmpty ? view.Index.NewFetches() : null;

    // The order that decides which matches are hits, and how many.
    private readonly Order _rank = selection.Nearest is null ? selection.Order : Order.ByDistance;
    private readonly int _wanted = selection.Nearest?.Count ?? selection.Limit;

    // Of the current attempt.
    private List<Hit> _loaded = [];
    private long _total;

    /// <summary>Puts the hits of different documents in one order, and keeps the nearest.</summary>
    public static Hits Merge(List<Hits> parts, Selection selection, Budget budget)
    {
        budget.Spend(parts.Sum(static part => (long)part.Items.Count * StepsPerSortedHit));
        var (total, items) = (parts.Sum(static part => part.Total), parts.SelectMany(static p => p.Items).ToList());
        if (selection.Nearest is { Count: var count })
        {
            items = items.Count > count ? [.. items.Order(Order.ByDistance).Take(count)] : items;
            total = items.Count;
        }

        if (!IsSorted(items, selection.Order))
            items.Sort(selection.Order);
        return new(total, items);
    }

    /// <summary>The hits before the offset that need no loading, because no others can come between them.</summary>
    public static int SkippedBy(Selection selection, bool isPart) =>
        isPart || selection.Nearest is not null ? 0 : selection.Offset;

    /// <summary>Merges hits, and keeps those from the offset to the limit.</summary>
    public static Hits Cut(List<Hits> parts, Selection selection, int skipped, Budget budget)
    {
        var (total, items) = Merge(parts, selection, budget);
        var end = Math.Clamp(selection.Limit - skipped, 0, items.Count);
        var start = Math.Min(selection.Offset - skipped, end);
        return new(total, end - start == items.Count ? items : items[start..end]);
    }

    public static long SizeOf(Hit hit)
    {
        long bytes = BytesPerHit + hit.TextBytes;
        foreach (var (name, value) in hit.Values)
            bytes += BytesPerValue + name.Length + (2L * (value?.Length ?? 0));
        return bytes;
    }

    /// <summary>Adds the hits from the offset to at least the limit, or all of the nearest, in any order.</summary>
    public IEnumerable<Until> Find(List<Hits> results)
    {
        for (var spare = 0L; results.Count == 0; spare = (spare * 4) + 16)
        {
            var count = (int)Math.Min(_wanted + spare, MaxHits + 1);
            var (widened, answers) = (WithCount(count), new List<Hits>());
            foreach (var wait in new HitSelector(view, widened, after).Select(answers))
                yield return wait;
            (_total, var items) = answers is [var only] ? only : Merge(answers, widened, view.Run.NewBudget());
            var end = Math.Min(items.Count, count);
            if (end > MaxHits)
                throw new SearchException($"ERR the query needs more than {MaxHits} documents; narrow it");
            view.Run.Keep((long)end * BytesPerHit);

            // Nothing is known about the matches beyond the last one that was selected.
            Hit? last = end == 0 || end < count ? null : selection.Nearest is null ? items[end - 1] : items.Max(_rank);
            _loaded = new(Math.Max(0, end - selection.Offset));
            for (var next = selection.Offset; (next = LoadSlice(items, next, end, last)) < end;)
                yield return NextSlice();
            if (last is null || selection.Offset + _loaded.Count >= _wanted)
                results.Add(new(_total, _loaded));
            else
                yield return view.Run.NextTurn();
        }
    }

    /// <summary>Adds a few megabytes of hits from an id on, and reports the next id, or null at the end.</summary>
    public IEnumerable<Until> Scan(int from, List<Hits> results, Action<int?> report)
    {
        var (run, pages) = (view.Run, new List<(List<Hit> Hits, int? Next)>());
        var (before, maxBytes) = (run.Bytes, (long)run.HitsPerPage * ScannedBytesPerHit);
        var (next, count) = ((int?)from, 1 + (run.HitsPerPage / FirstPageDivisor));
        while (next is { } id && run.Bytes - before < maxBytes)
        {
            view.ForgetChanges();
            foreach (var wait in view.AskPage(selection, id, count, pages))
                yield return wait;
            (var items, next) = pages[0];
            run.Keep((long)items.Count * BytesPerHit);
            for (var at = 0; (at = LoadSlice(items, at, items.Count, last: null)) < items.Count;)
                yield return NextSlice();
            count = (int)Math.Clamp(maxBytes * (_loaded.Count + 1) / (run.Bytes - before + 1), 1, run.HitsPerPage);
        }

        results.Add(new(_loaded.Count, _loaded));
        report(next);
    }

    private static bool IsSorted(List<Hit> items, Order order)
    {
        for (var i = 1; i < items.Count; i++)
        {
            if (order.Compare(items[i - 1], items[i]) > 0)
                return false;
        }

        return true;
    }

    private Selection WithCount(int count) =>
        selection with { Limit = count, Nearest = selection.Nearest is { } knn ? knn with { Count = count } : null };

    private Until NextSlice() =>
        _fetches is { IsWaiting: true } fetches ? () => !fetches.IsWaiting : view.Run.NextTurn();

    // Returns the position of the next hit.
    private int LoadSlice(List<Hit> items, int next, int end, Hit? last)
    {
        var (budget, bytes) = (view.Run.NewBudget(), 0L);
        var unloaded = Unloaded();
        for (; next < end && budget.Steps < view.Run.StepsPerSlice; next++)
        {
            if (_fetches?.MayTake(unloaded, _loader.HashFields) == false)
                break;
            budget.Spend(5);
            if (Load(items[next], budget) is not { } hit)
            {
                _total--;
            }
            else if (last is null || _rank.Compare(hit, last.Value) <= 0)
            {
                _loaded.Add(hit);
                bytes += SizeOf(hit) - BytesPerHit;
            }
        }

        view.Run.Keep(bytes);
        return next;

        IEnumerable<byte[]> Unloaded()
        {
            for (var at = next; at < end; at++)
                yield return new StorageKey(0, Encoding.Latin1.GetBytes(items[at].Key)).ToArray();
        }
    }

    // Null if the key no longer matches.
    private Hit? Load(Hit hit, Budget budget)
    {
        if (selection.Load.IsEmpty)
            return hit;
        if (_loader.Read(view.Index.Keyspace, hit.Key, budget) is not { } values)
            return null;
        if (!view.HasChanged(hit.Key))
            return hit with { Values = values };
        if (selection is { Query: Query.All, Nearest: null, Order.Field: null })
            return view.Read(hit.Key, budget).Fields is null ? null : hit with { Values = values };
        var retested = view.AskAbout(
            [view.Read(hit.Key, budget)], (index, shows, steps) => index.Select(WithCount(1), shows, steps), budget,
            statistics: null);
        // A score depends on the other documents, so the old one is the better estimate.
        return retested.Items is [var current] ? current with { Score = hit.Score, Values = values } : null;
    }
}
