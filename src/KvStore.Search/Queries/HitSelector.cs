using KvStore.Search.Model;

namespace KvStore.Search.Queries;

/// <summary>
/// Selects the first hits of an order, without values. One pass over the index is fastest. If that keeps writes
/// waiting, the selection begins again in pages, between which they are indexed.
/// </summary>
/// <param name="view">The index.</param>
/// <param name="selection">The selection. Its offset is ignored.</param>
/// <param name="after">If set, only greater keys match.</param>
internal sealed class HitSelector(IndexView view, Selection selection, string? after)
{
    private List<Hit> _best = [];
    private Hit? _bestDiscarded;

    /// <summary>Adds answers about different documents, each in order.</summary>
    public IEnumerable<Until> Select(List<Hits> answers)
    {
        var whole = view.Ask(
            (index, shows, budget) => index.Select(selection, Narrow(shows), budget), answers,
            mayGiveUp: !selection.UsesVectors());
        foreach (var wait in whole)
            yield return wait;
        foreach (var wait in answers.Count == 0 ? SelectInPages(answers) : [])
            yield return wait;
    }

    private Func<string, bool>? Narrow(Func<string, bool>? shows) =>
        after is null ? shows : key => string.CompareOrdinal(key, after) > 0 && shows?.Invoke(key) != false;

    private IEnumerable<Until> SelectInPages(List<Hits> answers)
    {
        var (total, pages) = (0L, new List<(List<Hit> Hits, int? Next)>());
        for (int? next = 0; next is { } from;)
        {
            // Keys are compared here, since a page that had to pass all smaller ones would take long.
            foreach (var wait in view.AskPage(selection, from, view.Run.HitsPerPage, pages))
                yield return wait;
            (var hits, next) = pages[0];
            hits.RemoveAll(hit => string.CompareOrdinal(hit.Key, after) <= 0);
            total += hits.Count;
            _best.AddRange(hits.Where(hit => _bestDiscarded is not { } cut || selection.Order.Compare(hit, cut) < 0));
            foreach (var wait in next is null || _best.Count > 2L * selection.Limit ? view.Run.Await(Trim) : [])
                yield return wait;
        }

        answers.Add(new(total, _best));
    }

    // A key that was deleted and written again may be in two pages.
    private void Trim(Budget budget)
    {
        var sorted = HitFinder.Merge([new(0, _best)], selection, budget).Items;
        _best = [.. sorted.DistinctBy(static hit => hit.SharedKey).Take(selection.Limit + 1)];
        if (_best.Count <= selection.Limit)
            return;
        _bestDiscarded = _best[^1];
        _best.RemoveAt(selection.Limit);
    }
}
