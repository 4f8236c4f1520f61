using KvStore.Search.Model;

namespace KvStore.Search.Language;

/// <summary>Chooses the values that FT.SEARCH loads for each hit, and their order and form in the reply.</summary>
internal sealed class ReturnedValues
{
    private const int StepsPerValue = 5;

    private readonly IndexSchema _schema;
    private readonly List<(string Path, string Name)> _paths = [];
    private readonly Dictionary<string, Field?> _fields = new(StringComparer.Ordinal);

    // Without RETURN, the field of SORTBY comes before the document.
    private readonly Field? _leading;
    private readonly bool _hasHashNumbers;

    // RETURN count {(field | path | distance) [AS name]}
    public ReturnedValues(IndexSchema schema, string[]? returned, ParsedQuery query, Field? sortedBy)
    {
        _schema = schema;
        var distances = returned is null ? query.LoadedDistances : [];
        Load = new(IsWhole: returned is null, _paths) { Distances = distances };
        if (returned is null)
        {
            (DistanceName, _leading) = (query.DistanceName, sortedBy);
            if (schema.IsJson && sortedBy is not null)
                _paths.Add((sortedBy.Path, sortedBy.Name));
            return;
        }
        for (var reader = new ArgumentReader(returned); !reader.IsAtEnd;)
        {
            var source = reader.Next("RETURN");
            var (name, field) = (reader.Take("AS") ? reader.Next("RETURN") : source, schema.Find(source));
            if (!_fields.TryAdd(name, field))
                continue;
            _hasHashNumbers |= !schema.IsJson && field?.Type == FieldType.Numeric;
            if (source == query.DistanceName)
                DistanceName = name;
            else if (query.LoadedDistances.Find(distance => distance.Name == source).Range is { } range)
                distances.Add((range, name));
            else if (field is not null || !schema.IsJson || source.StartsWith('$'))
                _paths.Add((field?.Path ?? source, name));
        }
    }

    public Load Load { get; }

    /// <summary>The name of <see cref="Hit.Distance"/>; null if it is not returned.</summary>
    public string? DistanceName { get; }

    /// <summary>The text field that is returned under a name, if any.</summary>
    public Field? TextFieldOf(string name)
    {
        var path = Load.IsWhole ? name : _paths.Find(value => value.Name == name).Path;
        return _fields.GetValueOrDefault(name) is { } named
            ? named.Type == FieldType.Text ? named : null
            : _schema.Fields.FirstOrDefault(field => field.Type == FieldType.Text && field.Path == path);
    }

    /// <summary>The hits with their values as the reply has them.</summary>
    public List<Hit> Present(List<Hit> hits, Budget budget) => _leading is null && !_hasHashNumbers
        ? hits
        : hits.ConvertAll(hit =>
        {
            budget.Spend(StepsPerValue * hit.Values.Length);
            return hit with { Values = _leading is null ? Array.ConvertAll(hit.Values, Printed) : Led(hit, _leading) };
        });

    private static (string Name, string? Value)[] Led(Hit hit, Field field)
    {
        if (Array.Find(hit.Values, value => value.Name == field.Name) is { Name: not null } loaded)
            return [loaded, .. hit.Values.Where(value => value.Name != field.Name)];
        // A hash has an aliased field under its own name only.
        if (Array.Find(hit.Values, value => value.Name == field.Path).Value is not { } stored)
            return hit.Values;
        var text = field switch
        {
            { Type: FieldType.Numeric } => NumberText.Normalize(stored),
            { Type: FieldType.Text or FieldType.Tag, IsSortable: true } => hit.SortText ?? stored,
            _ => stored,
        };
        return [(field.Name, text), .. hit.Values];
    }

    private (string Name, string? Value) Printed((string Name, string? Value) loaded) =>
        loaded.Value is { } text && _fields.GetValueOrDefault(loaded.Name)?.Type == FieldType.Numeric
            ? (loaded.Name, NumberText.Normalize(text))
            : loaded;
}
