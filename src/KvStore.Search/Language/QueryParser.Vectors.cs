using System.Text;
using KvStore.Search.Model;

namespace KvStore.Search.Language;

/// <content>KNN and VECTOR_RANGE.</content>
internal sealed partial class QueryParser
{
    /// <summary>Each named distance may read a vector of every hit.</summary>
    private const int MaxDistances = 16;

    // knn = "KNN" count "@" name parameter {name value}
    private Nearest Knn()
    {
        _scanner.Expect("KNN");
        _scanner.RequireDialect2("KNN");
        var count = Literal.Integer(_scanner.Value(), "KNN", 0, SearchRequest.MaxResults);
        var field = OneField(FieldList(), FieldType.Vector)!;
        var vector = Vector(field.Vector!);
        var attributes = new List<(string Name, string Value)>();
        while (!_scanner.Take("]"))
            attributes.Add((Count(_scanner.Name()).ToUpperInvariant(), _scanner.Value()));
        if (_scanner.Take("=>", "{"))
            attributes.AddRange(Attributes());

        var ef = field.Vector!.EfRuntime;
        string? alias = null;
        foreach (var (name, value) in attributes)
        {
            switch (name)
            {
                case "AS" or "YIELD_DISTANCE_AS":
                    alias = alias is null ? value : throw Literal.Bad("KNN", "the distance is named twice");
                    break;
                case "EF_RUNTIME":
                    ef = Literal.Integer(value, name, 1, SchemaParser.MaxEfRuntime);
                    break;

                // Hints on how to apply the filter, which the index decides by itself.
                case "HYBRID_POLICY" when value.ToUpperInvariant() is "BATCHES" or "ADHOC_BF":
                    break;
                case "BATCH_SIZE":
                    Literal.Integer(value, name, 1, int.MaxValue);
                    break;
                default:
                    throw SearchException.Unsupported($"{Literal.Excerpt(name)} {Literal.Excerpt(value)} in KNN");
            }
        }
        _distanceName = CheckDistanceName(alias ?? $"__{field.Name}_score");
        return new(field, vector, count, ef);
    }

    private Query.VectorRange VectorRange(Field[] scope)
    {
        _scanner.RequireDialect2("VECTOR_RANGE");
        var field = OneField(scope, FieldType.Vector)!;
        var radius = Literal.Number(_scanner.Value(), "VECTOR_RANGE", 0, double.PositiveInfinity);
        var vector = Vector(field.Vector!);
        _scanner.Expect("]");
        return new(field, vector, radius, field.Vector!.Epsilon, YieldsDistance: false);
    }

    private byte[] Vector(VectorOptions options)
    {
        var blob = Encoding.Latin1.GetBytes(_scanner.Parameter());
        if (blob.Length != options.BlobBytes)
            throw new SearchException($"ERR query vector blob size ({blob.Length}) must be {options.BlobBytes} bytes");
        return options.FindNonFinite(blob) is null
            ? blob
            : throw new SearchException("ERR the query vector has a NaN or infinity");
    }

    private Query.VectorRange NameDistance(Query.VectorRange range, string name)
    {
        if (name == _distanceName)
            return range with { YieldsDistance = true };
        _loadedDistances.Add((range, CheckDistanceName(name)));
        return range;
    }

    private string CheckDistanceName(string name)
    {
        if (_loadedDistances.Count == MaxDistances)
            throw new SearchException($"ERR the query names more than {MaxDistances} distances");
        if (_loadedDistances.Exists(distance => distance.Name == name))
            throw new SearchException($"Property `{Literal.Excerpt(name)}` specified more than once");
        return _schema.Find(name) is null
            ? name
            : throw new SearchException($"Property `{Literal.Excerpt(name)}` already exists in schema");
    }
}
