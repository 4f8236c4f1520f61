using System.Runtime.InteropServices;

namespace KvStore.Simulator.Linearizability.Transactions;

/// <summary>
/// Checks that transactions on lists are strictly serializable, as Elle does (Kingsbury and Alvaro, 2020). The longest
/// read of a list shows the order of its appends. That gives the write-write, write-read and read-write dependencies,
/// which must form no cycle with the real-time order.
/// </summary>
internal sealed class ListAppendChecker
{
    private readonly IReadOnlyList<ListTransaction> _history;
    private readonly DependencyGraph _graph;
    private readonly Dictionary<(string Key, string Element), Place> _appends = [];
    private readonly Dictionary<string, IReadOnlyList<string>> _longest = [with(StringComparer.Ordinal)];
    private readonly List<(Place Place, ListRead Read)> _reads = [];
    private string? _anomaly;

    private ListAppendChecker(IReadOnlyList<ListTransaction> history)
    {
        (_history, _graph) = (history, new(history));
        foreach (var (i, transaction) in history.Index())
        {
            foreach (var (j, step) in transaction.Steps.Index())
            {
                if (step is ListAppend append)
                    _appends.Add((step.Key, append.Element), new(i, j));
                else
                    _reads.Add((new(i, j), (ListRead)step));
            }
        }

        foreach (var reads in _reads.Select(static read => read.Read)
            .GroupBy(static read => read.Key, StringComparer.Ordinal))
            _longest[reads.Key] = reads.MaxBy(static read => read.Elements.Count)!.Elements;
    }

    /// <summary>Describes an anomaly of a history; null if it has none.</summary>
    public static string? Check(IReadOnlyList<ListTransaction> history)
    {
        var checker = new ListAppendChecker(history);
        return checker.FindImpossibleRead() ?? checker.FindCycle();
    }

    private string? FindImpossibleRead()
    {
        foreach (var (place, (key, elements)) in _reads)
        {
            var reader = $"{_history[place.Transaction].Name} read [{string.Join(' ', elements)}] from {key}";
            if (elements.FirstOrDefault(element => !_appends.ContainsKey((key, element))) is { } unknown)
                return $"{reader}, but {unknown} was refused or never appended";
            if (elements.Distinct(StringComparer.Ordinal).Count() < elements.Count)
                return $"{reader}, which has an element twice";
            if (!elements.SequenceEqual(_longest[key].Take(elements.Count), StringComparer.Ordinal))
                return $"{reader}, which is no prefix of [{string.Join(' ', _longest[key])}]";
        }

        return null;
    }

    private string? FindCycle()
    {
        var unseen = UnseenAppends();
        foreach (var (key, order) in _longest)
        {
            for (var i = 0; i < order.Count; i++)
                Precede(_appends[(key, order[i])], Next(key, i + 1), $"appended to {key} before");
        }

        foreach (var (place, (key, elements)) in _reads)
        {
            if (elements.Count > 0)
                Precede(_appends[(key, elements[^1])], [place], $"was seen in {key} by");
            Precede(place, Next(key, elements.Count), $"read {key} without the append of");
        }

        return _anomaly ?? _graph.FindCycle();

        IEnumerable<Place> Next(string key, int count) =>
            count < _longest[key].Count ? [_appends[(key, _longest[key][count])]] : unseen[key];
    }

    // They follow all that were read. A transaction of unknown outcome has committed if any of its appends was read.
    private ILookup<string, Place> UnseenAppends()
    {
        var seen = _longest.SelectMany(list => list.Value.Select(element => _appends[(list.Key, element)])).ToHashSet();
        var committed = seen.Select(static place => place.Transaction).ToHashSet();
        return _appends.Where(append => !seen.Contains(append.Value))
            .Where(a => _history[a.Value.Transaction].Return is not null || committed.Contains(a.Value.Transaction))
            .ToLookup(static append => append.Key.Key, static append => append.Value, StringComparer.Ordinal);
    }

    private void Precede(Place first, IEnumerable<Place> later, string why)
    {
        foreach (var second in later)
        {
            if (first.Transaction != second.Transaction)
                _graph.Add(first.Transaction, second.Transaction, why);
            else if (first.Step > second.Step)
                _anomaly ??= $"{_history[first.Transaction].Name} {why} its own earlier step";
        }
    }

    [StructLayout(LayoutKind.Auto)]
    private readonly record struct Place(int Transaction, int Step);
}
