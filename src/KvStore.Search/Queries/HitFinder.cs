using KvStore.Search.Documents;
using KvStore.Search.Model;

namespace KvStore.Search.Queries;

/// <summary>
/// Selects a group's hits, and loads their values in slices. A hit that has changed since it was selected is tested
/// again, so its values always match the query. If too few remain, it begins again with spare hits.
/// </summary>
internal sealed class HitFinder(IndexView view, Selection selection)
{
    /// <summary>The hits of one group. They take about 100 MB before their values are loaded.</summary>
    private const int MaxHits = 2_000_000;

    private const int BytesPerHit = 120;
    private const int BytesPerValue = 48;
    private const int StepsPerSortedHit = 30;

    private readonly ValueLoader _loader = new(view.Index.Schema, selection.Load);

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

    public static long SizeOf(Hit hit)
    {
        long bytes = BytesPerHit + hit.Key.Length + (hit.SortText?.Length ?? 0);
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
            foreach (var wait in view.Ask((index, shows, budget) => index.Select(widened, shows, budget), answers))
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
                yield return view.Run.NextTurn();
            if (last is null || selection.Offset + _loaded.Count >= _wanted)
                results.Add(new(_total, _loaded));
            else
                yield return view.Run.NextTurn();
        }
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

    // Returns the position of the next hit.
    private int LoadSlice(List<Hit> items, int next, int end, Hit? last)
    {
        var (budget, bytes) = (view.Run.NewBudget(), 0L);
        for (; next < end && budget.Steps < view.Run.StepsPerSlice; next++)
        {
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
        var retested = view.AskAbout(
            [view.Read(hit.Key, budget)], (index, shows, steps) => index.Select(WithCount(1), shows, steps), budget,
            statistics: null);
        // A score depends on the other documents, so the old one is the better estimate.
        return retested.Items is [var current] ? current with { Score = hit.Score, Values = values } : null;
    }
}
