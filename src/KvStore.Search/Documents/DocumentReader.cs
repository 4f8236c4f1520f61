using System.Text;
using KvStore.Commands.Values;
using KvStore.Commands.Values.Json;
using KvStore.Commands.Views;
using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Cold;
using KvStore.Search.Expressions;
using KvStore.Search.Model;
using KvStore.Search.Text;

namespace KvStore.Search.Documents;

/// <summary>Decides whether a key is in an index, and copies its indexed values, on the store's thread.</summary>
internal sealed class DocumentReader
{
    /// <summary>Bounds the copy, and the time for which indexing one document delays queries.</summary>
    public const int MaxBytes = 16 << 20;

    /// <summary>A key with a cold value that can't be read is tried again after this.</summary>
    private const long RereadMs = 1_000;

    private readonly IndexSchema _schema;
    private readonly StoredKey _stored;
    private readonly byte[][] _prefixes;
    private readonly FieldReader[] _fields;
    private readonly ValuePath? _score;
    private readonly ValuePath? _language;
    private readonly Func<bool>? _passesFilter;
    private readonly HashSet<byte[]>.AlternateLookup<ReadOnlySpan<byte>> _paths =
        new HashSet<byte[]>(BytesComparer.Instance).GetAlternateLookup<ReadOnlySpan<byte>>();

    /// <summary>Prepares the schema's paths and filter.</summary>
    /// <exception cref="SearchException">One of them is invalid.</exception>
    public DocumentReader(IndexSchema schema, int maxBytes = MaxBytes)
    {
        (_schema, _stored) = (schema, new(schema.IsJson, maxBytes));
        _prefixes = [.. schema.Prefixes.Select(Encoding.Latin1.GetBytes)];
        _fields = [.. schema.Fields.Select(field => new FieldReader(field, PathOf(field.Path, field.Name), _stored))];
        _score = schema.ScoreField is { } score ? PathOf(score, "SCORE_FIELD") : null;
        _language = schema.LanguageField is { } language ? PathOf(language, "LANGUAGE_FIELD") : null;
        _passesFilter = schema.Filter is { } filter ? Prepare(Expression.Parse(filter)) : null;
    }

    public IReadOnlyList<byte[]> Prefixes => _prefixes;

    public KeyType Type => _schema.IsJson ? KeyType.Json : KeyType.Hash;

    /// <summary>The fields that it reads of a hash; null for documents.</summary>
    public IReadOnlyCollection<byte[]>? HashFields => _schema.IsJson ? null : _paths.Set;

    /// <summary>Whether an attribute, the filter, the score or the language depends on a field of a hash.</summary>
    public bool ReadsField(ReadOnlySpan<byte> field) => _schema.IsJson || _paths.Contains(field);

    /// <summary>Whether a key of the index's type exists, and until when at least, without reading a value.</summary>
    public bool Exists(IKeyspace keyspace, string key, Budget budget, out long changesAtMs)
    {
        try
        {
            return _stored.Open(keyspace, key, budget);
        }
        finally
        {
            changesAtMs = _stored.ChangesAtMs;
            _stored.Close();
        }
    }

    /// <summary>Whether a key has one of the index's prefixes.</summary>
    public bool Covers(ReadOnlySpan<byte> key)
    {
        foreach (var prefix in _prefixes)
        {
            if (key.StartsWith(prefix))
                return true;
        }
        return false;
    }

    /// <summary>Reads a key that the index <see cref="Covers"/>. Only the budget makes it throw.</summary>
    public Document Read(IKeyspace keyspace, string key, Budget budget)
    {
        try
        {
            if (!_stored.Open(keyspace, key, budget))
                return new(key, Fields: null);
            if (_passesFilter?.Invoke() == false)
                return Omitted(key, failure: null);
            var fields = new FieldValues[_fields.Length];
            for (var i = 0; i < fields.Length; i++)
            {
                var failure = _schema.IsJson ? _fields[i].ReadJson(out fields[i]) : _fields[i].ReadHash(out fields[i]);
                if (failure is not null)
                    return Omitted(key, $"{failure} in attribute '{_schema.Fields[i].Name}'");
            }
            var language = _language is null ? null : Stemmer.Find(ReadFirst(_language, unquotes: true));
            return new(key, fields) { Score = ReadScore(), Language = language, ChangesAtMs = _stored.ChangesAtMs };
        }
        catch (JsonRefusedException refusal)
        {
            return Omitted(key, $"The document is too large: {_stored.ReasonOf(refusal)}");
        }
        catch (UnreadableValueException error)
        {
            // Its repair is no change of the key, so the index has to look again.
            return Omitted(key, error.Message) with { Unreadable = error, ChangesAtMs = keyspace.NowMs + RereadMs };
        }
        finally
        {
            _stored.Close();
        }
    }

    /// <summary>Whether the index would contain a key that it <see cref="Covers"/>.</summary>
    /// <exception cref="UnreadableValueException">That is not known.</exception>
    public bool Includes(IKeyspace keyspace, string key, Budget budget)
    {
        var document = Read(keyspace, key, budget);
        return document.Unreadable is { } error ? throw error : document.Fields is not null;
    }

    private Document Omitted(string key, string? failure) =>
        new(key, Fields: null) { Failure = failure, ChangesAtMs = _stored.ChangesAtMs };

    private ValuePath PathOf(string text, string name)
    {
        var path = new ValuePath(_schema, text);
        if (path.IsInvalid)
            throw new SearchException($"Invalid JSONPath '{text}' in attribute '{name}' in index '{_schema.Name}'");
        _paths.Set.Add(path.Bytes);
        return path;
    }

    private Func<bool> Prepare(Expression filter)
    {
        var paths = filter.Properties.ToDictionary(
            static name => name, name => PathOf(_schema.Find(name)?.Path ?? name, name), StringComparer.Ordinal);
        var valueOf = (string name) => _stored.TryRender(paths[name], allMatches: false, out var value) ? value : null;
        return () => filter.IsTrue(valueOf, _stored.Budget, _schema);
    }

    private ReadOnlySpan<byte> ReadFirst(ValuePath path, bool unquotes = false)
    {
        if (!_schema.IsJson)
            return _stored.TryGet(path.Bytes, out var entry) ? entry.Value : default;
        var text = _stored.Find(path) is [var first, ..] ? first.Text.Span : default;
        return unquotes && text is [(byte)'"', .. var content, _] ? content : text;
    }

    private double ReadScore()
    {
        var text = _score is null ? default : ReadFirst(_score);
        return !text.IsEmpty && DoubleText.TryParse(text, out var score) && double.IsFinite(score)
            ? score
            : _schema.Score;
    }
}
