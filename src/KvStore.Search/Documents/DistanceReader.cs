using System.Globalization;
using KvStore.Search.Model;
using KvStore.Search.Vectors;

namespace KvStore.Search.Documents;

/// <summary>Computes the distance of the open key for a vector range, since the index yields only one.</summary>
internal sealed class DistanceReader(IndexSchema schema, Query.VectorRange range, StoredKey stored)
{
    private readonly FieldReader _field = new(range.Field, new(schema, range.Field.Path), stored);
    private readonly VectorSpace _space = new(range.Field.Vector!);

    /// <summary>The distance of its nearest vector; null if none is in the range.</summary>
    public string? Read()
    {
        var failure = schema.IsJson ? _field.ReadJson(out var values) : _field.ReadHash(out values);
        if (failure is not null || values.Vectors is [])
            return null;
        stored.Budget.Spend((long)values.Vectors.Length * _space.Steps);
        var center = _space.PointAt(range.Vector);
        var distance = values.Vectors.Min(vector => _space.Distance(center, _space.PointAt(vector)));
        return distance <= range.Radius ? distance.ToString("g12", CultureInfo.InvariantCulture) : null;
    }
}
