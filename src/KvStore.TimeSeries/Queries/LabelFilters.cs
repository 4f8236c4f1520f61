using KvStore.TimeSeries.Storage;

namespace KvStore.TimeSeries.Queries;

/// <summary>
/// The filters of a query, merged into one condition for each label. Testing a series then costs as much as reading its
/// labels, however many filters there are. A null value stands for a missing label.
/// </summary>
internal sealed class LabelFilters
{
    private readonly Dictionary<string, Condition> _conditions = new(StringComparer.Ordinal);

    // The conditions that a missing label fails.
    private int _required;
    private long _tests;

    /// <summary>True if a filter asks for a value, as Redis demands.</summary>
    public bool HasMatcher { get; private set; }

    public void Add(string label, bool isEqual, string?[] values)
    {
        if (!_conditions.TryGetValue(label, out var condition))
            _conditions[label] = condition = new();
        var wasRequired = !condition.Accepts(null);
        if (isEqual)
            condition.Allowed = new(values.Where(condition.Accepts), StringComparer.Ordinal);
        else
            condition.Denied.UnionWith(values);
        _required += !wasRequired && !condition.Accepts(null) ? 1 : 0;
        HasMatcher |= isEqual && values is not [null];
    }

    /// <summary>Lists of labels such that a matching series has a label of each list.</summary>
    public IEnumerable<IEnumerable<(string Name, string Value)>> RequiredLabels() =>
        _conditions.Where(static pair => pair.Value.Allowed?.Contains(null) == false)
            .Select(static pair => pair.Value.Allowed!.Select(value => (pair.Key, value!)));

    public bool Matches(Labels labels)
    {
        var (test, present) = (++_tests, 0);
        foreach (var (name, value) in labels)
        {
            // Of labels with the same name, the first counts.
            if (!_conditions.TryGetValue(name, out var condition) || condition.LastTest == test)
                continue;
            if (!condition.Accepts(value))
                return false;
            condition.LastTest = test;
            present += condition.Accepts(null) ? 0 : 1;
        }
        return present == _required;
    }

    private sealed class Condition
    {
        /// <summary>Null if any value is allowed.</summary>
        public HashSet<string?>? Allowed { get; set; }

        public HashSet<string?> Denied { get; } = new(StringComparer.Ordinal);

        public long LastTest { get; set; }

        public bool Accepts(string? value) => Allowed?.Contains(value) != false && !Denied.Contains(value);
    }
}
