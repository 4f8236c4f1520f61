using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KvStore.DataTypes.Geo;
using KvStore.Search.Indexing.Postings;
using KvStore.Search.Indexing.Tables;
using KvStore.Search.Model;
using KvStore.Search.Vectors;

namespace KvStore.Search.Indexing.Storage;

/// <summary>The keys of all documents, and the index of each field. Everything is updated in place.</summary>
internal sealed class Corpus
{
    /// <summary>A processor has about this many loads in flight.</summary>
    public const int MaxAhead = 16;

    /// <summary>A smaller table stays in the processor's cache.</summary>
    private const int MaxCachedNames = 1_000;

    private readonly double _usualScore;

    // Only the scores that differ from the schema's, and the lengths above 0.
    private readonly Column _scores = new();
    private readonly Column _lengths = new();

    // By ordinal. Each has the index for its type.
    private (Field Field, TermIndex? Terms, NumberIndex? Numbers, VectorIndex? Vectors)[] _fields = [];

    public Corpus(IndexSchema schema)
    {
        (Language, _usualScore) = (schema.Language, schema.Score);
        Languages = schema.LanguageField is null ? null : new(Words.Terms, Language);
        Extend(schema);
    }

    public string Language { get; }

    /// <summary>Null without LANGUAGE_FIELD.</summary>
    public DocumentLanguages? Languages { get; }

    public NameTable Keys { get; } = new();

    /// <summary>All ids are below this.</summary>
    public int End => Keys.Names.End;

    /// <summary>The terms of all text fields.</summary>
    public Vocabulary Words { get; } = new();

    /// <summary>The text fields, by <see cref="TermIndex.Position"/>.</summary>
    public List<TermIndex> Texts { get; } = [];

    /// <summary>The documents that lack an INDEXMISSING field, by its ordinal.</summary>
    public PostingTable Missing { get; } = new();

    /// <summary>The sum of <see cref="LengthOf"/>.</summary>
    public long TotalLength { get; private set; }

    public IEnumerable<VectorIndex> Vectors => _fields.Select(static own => own.Vectors).OfType<VectorIndex>();

    /// <summary>True if every document has the schema's score.</summary>
    public bool HasEqualScores => _scores.End == 0;

    public TermIndex TermsOf(Field field) => _fields[field.Ordinal].Terms!;

    public NumberIndex NumbersOf(Field field) => _fields[field.Ordinal].Numbers!;

    public VectorIndex VectorsOf(Field field) => _fields[field.Ordinal].Vectors!;

    public double ScoreOf(int id) => _scores.Has(id) ? MemoryMarshal.Read<double>(_scores[id]) : _usualScore;

    /// <summary>The weighted number of a document's words.</summary>
    public long LengthOf(int id)
    {
        var at = 0;
        return _lengths[id] is { IsEmpty: false } bytes ? Packed.Read(bytes, ref at) : 0;
    }

    public void Extend(IndexSchema schema)
    {
        var known = _fields.Length;
        Array.Resize(ref _fields, schema.Fields.Count);
        foreach (var field in schema.Fields.Skip(known))
        {
            ref var own = ref _fields[field.Ordinal];
            own.Field = field;
            if (field.Type == FieldType.Text)
                Texts.Add(own.Terms = new(schema, field, Words, Texts.Count));
            else if (field.Type == FieldType.Tag)
                own.Terms = new(schema, field, new(), 0);
            else if (field.Vector is null)
                own.Numbers = new(Keys.Names, isOrdered: field.IsIndexed || field.Type == FieldType.Numeric);
            else
                own.Vectors = VectorIndex.Create(field.Vector);
            if (Languages is null && field is { Type: FieldType.Text, IsStemmed: true })
                Words.StartStemming(Language);
        }
    }

    public (long All, long Vectors) CountBytes()
    {
        var bytes = (4 * Costs.ObjectBytes) + Costs.BytesOf(_fields)
            + Keys.Bytes + Words.Bytes + Missing.Bytes + _scores.Bytes + _lengths.Bytes + (Languages?.Bytes ?? 0);
        var vectorBytes = 0L;
        foreach (var (_, terms, numbers, vectors) in _fields)
        {
            bytes += terms?.Bytes ?? numbers?.Bytes ?? 0;
            vectorBytes += vectors?.Bytes ?? 0;
        }

        return (bytes + vectorBytes, vectorBytes);
    }

    /// <summary>
    /// Loads what the updates of some documents will need into the processor's cache. An update is a chain of a dozen
    /// cache misses, and this takes each step for all of them at once.
    /// </summary>
    public void Prefetch(ReadOnlySpan<Document> documents)
    {
        if (Keys.Count <= MaxCachedNames)
            return;
        var buffer = default(Names);
        var names = buffer[..documents.Length];
        Span<int> ids = stackalloc int[names.Length], tags = stackalloc int[names.Length];
        for (var i = 0; i < names.Length; i++)
            names[i] = documents[i].Key;
        Keys.Prefetch(names, ids);
        foreach (var (field, terms, numbers, _) in _fields)
        {
            foreach (var id in ids)
            {
                terms?.Prefetch(id);
                numbers?.Prefetch(id);
            }

            if (field.Type != FieldType.Tag)
                continue;
            var vocabulary = terms!.Vocabulary;
            // Most values are one tag, which folding does not change.
            for (var i = 0; i < names.Length; i++)
                names[i] = documents[i].Fields?[field.Ordinal].Texts is [var text, ..] ? text : "";
            vocabulary.Terms.Prefetch(names, tags);
            for (var i = 0; i < names.Length; i++)
            {
                vocabulary.Postings.Prefetch(tags[i], ids[i] == NameTable.None ? int.MaxValue : ids[i]);
                vocabulary.Postings.Prefetch(terms.FirstTermOf(ids[i]), ids[i]);
            }
        }
    }

    public void Set(string key, FieldValues[] values, double score, string? language = null) => Update(
        Keys.Find(key) is var id and not NameTable.None ? id : Keys.Add(key), values, score, language ?? Language);

    public void Remove(string key)
    {
        var id = Keys.Find(key);
        if (id == NameTable.None)
            return;
        Update(id, null, _usualScore, Language);
        Keys.Remove(id);
    }

    private static double Geohash(Location at) => new GeoPoint(at.Longitude, at.Latitude).Score;

    private void Update(int id, FieldValues[]? values, double score, string language)
    {
        var growth = 0L;
        foreach (var (field, terms, numbers, vectors) in _fields)
        {
            var value = values?[field.Ordinal] ?? default;
            if (Languages is not null && field is { Type: FieldType.Text, IsStemmed: true })
                growth += Languages.Update(terms!, id, value.Texts, language);
            else if (terms is not null)
                growth += terms.Update(id, value.Texts);
            else if (field.Type == FieldType.Numeric)
                numbers!.Update(id, value.Numbers);
            else if (field.Type == FieldType.Geo)
                numbers!.Update(id, Array.ConvertAll(value.Locations, Geohash));
            else if (field.IsIndexed)
                vectors!.Set(id, value.Vectors);
            if (field.IndexesMissing)
                Missing.Apply(field.Ordinal, new(id, 0, values is not null && value.IsMissing ? 1 : 0));
        }

        Languages?.Set(id, language);
        _scores.SetOrRemove(id, score.Equals(_usualScore) ? [] : MemoryMarshal.AsBytes([score]));
        if (growth != 0)
            SetLength(id, LengthOf(id) + growth);
        TotalLength += growth;
    }

    private void SetLength(int id, long length)
    {
        Span<byte> bytes = stackalloc byte[Packed.MaxNumberBytes];
        var end = 0;
        if (length > 0)
            Packed.Write(bytes, ref end, length);
        _lengths.SetOrRemove(id, bytes[..end]);
    }

    [InlineArray(MaxAhead)]
    private struct Names
    {
        private string _first;
    }
}
