using System.Runtime.CompilerServices;
using KvStore.Commands.Families.Geo;
using KvStore.Search.Model;
using KvStore.Search.Vectors;

namespace KvStore.Search.Indexing.Storage;

/// <summary>The rows of all documents, and the index of each field. Everything is updated in place.</summary>
internal sealed class Corpus
{
    /// <summary>A processor has about this many loads in flight.</summary>
    public const int MaxAhead = 16;

    /// <summary>A smaller vocabulary stays in the processor's cache.</summary>
    private const int MaxCachedTerms = 1_000;

    private Field[] _fields = [];
    private FieldValues[] _noValues = [];

    // By ordinal, and null for fields of other types.
    private TermIndex?[] _tags = [];
    private Postings?[] _numbers = [];
    private VectorIndex?[] _vectors = [];

    private long _rowBytes;

    public Corpus(IndexSchema schema)
    {
        Language = schema.Language;
        Text = new(schema, []);
        Extend(schema);
    }

    public IEnumerable<VectorIndex> Vectors => _vectors.OfType<VectorIndex>();

    public string Language { get; }

    public IdTable<Row> Rows { get; } = new();

    public TermIndex Text { get; }

    /// <summary>The documents that lack an INDEXMISSING field, by its ordinal.</summary>
    public Postings Missing { get; } = new();

    /// <summary>The sum of <see cref="Row.Length"/>.</summary>
    public long TotalLength { get; private set; }

    public TermIndex TermsOf(Field field) => _tags[field.Ordinal] ?? Text;

    public Postings NumbersOf(Field field) => _numbers[field.Ordinal]!;

    public VectorIndex VectorsOf(Field field) => _vectors[field.Ordinal]!;

    public void Extend(IndexSchema schema)
    {
        Field[] added = [.. schema.Fields.Skip(_fields.Length)];
        _fields = [.. schema.Fields];
        _noValues = new FieldValues[_fields.Length];
        Text.Fields = Array.FindAll(_fields, f => f.Type == FieldType.Text);
        _tags = [.. _tags, .. added.Select(f => f.Type == FieldType.Tag ? new TermIndex(schema, [f]) : null)];
        _numbers =
            [.. _numbers, .. added.Select(f => f.Type is FieldType.Numeric or FieldType.Geo ? new Postings() : null)];
        _vectors = [.. _vectors, .. added.Select(f => f.Vector is null ? null : VectorIndex.Create(f.Vector))];
        _rowBytes = 0;
        for (var id = 0; id < Rows.End; id++)
        {
            Rows[id]?.Extend(_fields.Length);
            _rowBytes += Rows[id]?.Bytes ?? 0;
        }
    }

    public (long All, long Vectors) CountBytes()
    {
        var (bytes, vectors) = (_rowBytes + Rows.Bytes + Missing.Bytes + Text.Bytes, 0L);
        for (var i = 0; i < _fields.Length; i++)
        {
            bytes += _tags[i]?.Bytes ?? _numbers[i]?.Bytes ?? 0;
            vectors += _vectors[i]?.Bytes ?? 0;
        }

        return (bytes + vectors, vectors);
    }

    /// <summary>
    /// Loads what the updates of some documents will need into the processor's cache. An update is a chain of a dozen
    /// cache misses, and this takes each step for all of them at once.
    /// </summary>
    public void Prefetch(ReadOnlySpan<Document> documents)
    {
        var (names, rows, terms) = (default(Ahead<string>), default(Ahead<Row?>), default(Ahead<Term?>));
        for (var i = 0; i < documents.Length; i++)
            names[i] = documents[i].Key;
        Rows.Prefetch(names[..documents.Length], rows);
        foreach (var row in rows)
            row?.PrefetchCells();
        for (var field = 0; field < _tags.Length; field++)
        {
            if (_tags[field]?.Vocabulary is not { Count: > MaxCachedTerms } vocabulary)
                continue;
            // Most values are one tag, which folding does not change.
            for (var i = 0; i < documents.Length; i++)
                names[i] = documents[i].Fields?[field].Texts is [var text, ..] ? text : "";
            vocabulary.Prefetch(names[..documents.Length], terms);
            foreach (var row in rows)
                CpuCache.Load(row is not null && row.Terms(field) is [var id, ..] ? vocabulary[id] : null);
        }
    }

    public void Set(string key, FieldValues[] values, double score)
    {
        var row = Rows.Find(key);
        _rowBytes -= row?.Bytes ?? 0;
        if (row is null)
        {
            row = new(Rows.Reserve(), key, _fields.Length);
            Rows.Add(row);
        }

        row.Score = score;
        Update(row, values, exists: true);
        _rowBytes += row.Bytes;
    }

    public void Remove(string key)
    {
        if (Rows.Find(key) is not { } row)
            return;
        _rowBytes -= row.Bytes;
        Update(row, _noValues, exists: false);
        Rows.Remove(row);
    }

    private static double Geohash(Location at) => new GeoPoint(at.Longitude, at.Latitude).Score;

    private void Update(Row row, FieldValues[] values, bool exists)
    {
        TotalLength -= row.Length;
        row.Length = Text.Update(row, values);
        TotalLength += row.Length;
        foreach (var field in _fields)
        {
            var value = values[field.Ordinal];
            if (field.Type == FieldType.Tag)
                TermsOf(field).Update(row, values);
            else if (field.Type == FieldType.Numeric)
                UpdateNumbers(row, field, value.Numbers);
            else if (field.Type == FieldType.Geo)
                UpdateNumbers(row, field, Array.ConvertAll(value.Locations, Geohash));
            else if (field is { Type: FieldType.Vector, IsIndexed: true })
                VectorsOf(field).Set(row.Id, value.Vectors);

            if (field.IndexesMissing && exists && value.IsMissing)
                Missing.Add(field.Ordinal, row.Id);
            else if (field.IndexesMissing)
                Missing.Remove(field.Ordinal, row.Id);
        }
    }

    private void UpdateNumbers(Row row, Field field, ReadOnlySpan<double> numbers)
    {
        var before = row.Numbers(field.Ordinal);
        if (before.SequenceEqual(numbers))
            return;
        if (field.IsIndexed)
        {
            foreach (var number in before)
                NumbersOf(field).Remove(number, row.Id);
            foreach (var number in numbers)
                NumbersOf(field).Add(number, row.Id);
        }

        row.Set(field.Ordinal, numbers);
    }

    [InlineArray(MaxAhead)]
    private struct Ahead<T>
    {
        private T _first;
    }
}
