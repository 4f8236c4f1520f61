using KvStore.Search.Expressions;
using KvStore.Search.Model;
using KvStore.Search.Text;

namespace KvStore.Search.Aggregation;

/// <summary>The columns before the first GROUPBY, and how a hit fills them.</summary>
internal sealed class HitColumns : Columns
{
    private const string KeyName = "__key";

    private readonly IndexSchema _schema;
    private readonly OrderedDictionary<int, Source> _sources = [];
    private readonly List<(int Column, Func<Hit, Value> Read)> _parts = [];
    private readonly int? _score;

    public HitColumns(IndexSchema schema, string? distanceName, bool hasScores)
    {
        _schema = schema;
        if (distanceName is not null)
            _parts.Add((Add(distanceName), hit => double.IsNaN(hit.Distance) ? default(Value) : hit.Distance));
        _score = hasScores ? Add("__score") : null;
        if (_score is { } score)
            _parts.Add((score, hit => hit.Score));
    }

    /// <summary><c>LOAD *</c>.</summary>
    public bool LoadsAll { get; set; }

    public List<(string Path, string Name)> Paths => [.. _sources.Select(pair => (pair.Value.Path, this[pair.Key]))];

    /// <summary>The properties that the steps so far read.</summary>
    public HashSet<string> Used { get; } = new(StringComparer.Ordinal);

    /// <summary>Adds the column for one of <see cref="Model.Load.Distances"/>.</summary>
    public void AddDistance(string name) => _parts.Add((Add(name), hit =>
        ((Value)Array.Find(hit.Values, value => value.Name == name).Value).AsNumber() ?? default(Value)));

    /// <summary>A field of the schema needs no LOAD.</summary>
    public override int Resolve(string name)
    {
        if (Find(name) is null && (LoadsAll || name == KeyName || _schema.Find(name) is not null))
            Load(name, name, isImplicit: true);
        Used.Add(name);
        return base.Resolve(name);
    }

    /// <summary>Loads a field of the schema, a hash field, a JSON path or the key.</summary>
    public void Load(string source, string name, bool isImplicit = false)
    {
        var column = Find(name) ?? Add(name);
        if (_parts.Exists(part => part.Column == column))
            return;
        var field = _schema.Find(source) ?? _schema.Fields.FirstOrDefault(field => field.Path == source);
        // RediSearch reads these from its sorting index, which is in lower case.
        var isFolded = isImplicit && !_schema.IsJson && field is
            { Type: FieldType.Text or FieldType.Tag, IsSortable: true, IsUnnormalized: false, IsCaseSensitive: false };
        if (source == KeyName)
            _parts.Add((column, hit => hit.Key));
        else
            _sources[column] = new(field?.Path ?? source, field?.Type == FieldType.Numeric ? field : null, isFolded);
    }

    /// <summary>Loads only some properties, with the values that the full load would give them.</summary>
    public Load LoadOf(string[] names)
    {
        var paths = Paths.FindAll(path => names.Contains(path.Name, StringComparer.Ordinal));
        // With LOAD *, a hash field with the name of an alias is used if the alias's own field is absent.
        var aliases = paths.Where(path => LoadsAll && !_schema.IsJson && path.Path != path.Name);
        return new(IsWhole: false, [.. aliases.Select(static alias => (alias.Name, alias.Name)), .. paths]);
    }

    /// <summary>The order in which the index can deliver hits sorted by this key, if any.</summary>
    public Order? OrderOf(SortKey key)
    {
        if (key.Column == _score)
            return new(OrderKind.Score, key.IsDescending);
        return _sources.GetValueOrDefault(key.Column)?.NumericField is { IsIndexed: true } field
            ? new(OrderKind.Field, key.IsDescending, field)
            : null;
    }

    public Row RowOf(Hit hit, Allowance allowance)
    {
        var row = Row.Create(this, allowance).Of(hit);
        foreach (var (name, text) in hit.Values)
        {
            var value = allowance.Read(text);
            if (Find(name) is not { } column || !_sources.TryGetValue(column, out var source))
                continue;
            if (source.NumericField is not null && value.AsNumber() is { } number)
                value = number;
            else if (source.IsFolded && !LoadsAll && text is not null)
                value = allowance.Keep(Casing.Fold(text));
            row.Values[column] = value;
        }
        foreach (var (column, read) in _parts)
            row.Values[column] = read(hit);
        return LoadsAll ? row with { Others = Array.FindAll(hit.Values, value => Find(value.Name) is null) } : row;
    }

    private sealed record Source(string Path, Field? NumericField, bool IsFolded);
}
