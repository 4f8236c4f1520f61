using KvStore.Core.Replication.Messages;
using KvStore.Search.Model;

namespace KvStore.Search.Catalog;

/// <summary>The parsed indexes and aliases. Following the definitions costs in proportion to their changes.</summary>
internal sealed class CatalogEntries
{
    private readonly Dictionary<string, CatalogEntry> _byName = new(StringComparer.Ordinal);
    private readonly Dictionary<string, HashSet<string>> _aliasesByTarget = new(StringComparer.Ordinal);

    // Null for an index that this build cannot read.
    private readonly SortedDictionary<string, IndexSchema?> _indexes = new(StringComparer.Ordinal);

    // Entries that drafts have replaced. One that is dropped in vain must stay the same instance, for its cursors.
    private Dictionary<string, CatalogEntry>? _displaced;
    private DefinitionSet _parsed = DefinitionSet.Empty;
    private List<IndexSchema> _schemas = [];
    private bool _areSchemasOutdated;

    /// <summary>In order, with those that this build cannot read.</summary>
    public IReadOnlyCollection<string> IndexNames => _indexes.Keys;

    /// <inheritdoc cref="IndexCatalog.Schemas"/>
    public IReadOnlyList<IndexSchema> Schemas
    {
        get
        {
            if (_areSchemasOutdated && _indexes.Values.OfType<IndexSchema>().ToList() is var schemas
                && !schemas.SequenceEqual(_schemas, ReferenceEqualityComparer.Instance))
                _schemas = schemas;
            _areSchemasOutdated = false;
            return _schemas;
        }
    }

    public CatalogEntry? Find(string name) => _byName.GetValueOrDefault(name);

    public IEnumerable<string> AliasesOf(string index) =>
        _aliasesByTarget.GetValueOrDefault(index) ?? [with(StringComparer.Ordinal)];

    public void Follow(DefinitionSet definitions, bool isDrafting)
    {
        if (_parsed != definitions)
        {
            foreach (var name in definitions.IndexesChangedSince(_parsed))
                Put(name, definitions.FindIndex(name), isDrafting);
            _parsed = definitions;
        }
        if (!isDrafting)
            _displaced = null;
    }

    private void Put(string name, string text, bool isDrafting)
    {
        if (Find(name) is { } old)
        {
            if (old.Text == text)
                return;
            if (isDrafting)
                (_displaced ??= new(StringComparer.Ordinal)).TryAdd(name, old);
            Remove(name, old);
        }
        if (_displaced?.GetValueOrDefault(name) is { } kept && kept.Text == text)
            Add(name, kept);
        else if (text.Length > 0)
            Add(name, CatalogEntry.Parse(text));
    }

    private void Add(string name, CatalogEntry entry)
    {
        _byName.Add(name, entry);
        if (entry.Target is not { } target)
            (_indexes[name], _areSchemasOutdated) = (entry.Schema, true);
        else if (_aliasesByTarget.TryGetValue(target, out var aliases))
            aliases.Add(name);
        else
            _aliasesByTarget.Add(target, new(StringComparer.Ordinal) { name });
    }

    private void Remove(string name, CatalogEntry entry)
    {
        _byName.Remove(name);
        if (entry.Target is not { } target)
            _areSchemasOutdated |= _indexes.Remove(name);
        else if (_aliasesByTarget[target].Remove(name) && _aliasesByTarget[target].Count == 0)
            _aliasesByTarget.Remove(target);
    }
}
