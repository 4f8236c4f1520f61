using System.Text;
using KvStore.Commands.Values.Json;
using KvStore.Commands.Views;
using KvStore.Search.Model;

namespace KvStore.Search.Documents;

/// <summary>Reads the values that RETURN or LOAD ask for, on the store's thread.</summary>
internal sealed class ValueLoader
{
    /// <summary>Bounds the time and memory of one read, which no other client can interrupt.</summary>
    public const int MaxBytes = 32 << 20;

    /// <summary>Parsing cannot be interrupted, and a parsed path takes about fifty times its length.</summary>
    private const int MaxPathBytes = 256 << 10;

    private readonly StoredKey _stored;
    private readonly List<(ValuePath Path, string Name)> _wanted = [];
    private readonly (DistanceReader Reader, string Name)[] _distances;
    private readonly List<(string Name, string? Value)> _values = [];
    private readonly bool _isWholeHash;
    private readonly bool _allMatches;

    public ValueLoader(IndexSchema schema, Load load, int maxBytes = MaxBytes)
    {
        if (load.Values.Sum(static value => (long)value.Path.Length) > MaxPathBytes)
            throw new SearchException($"ERR the paths of RETURN or LOAD may have at most {MaxPathBytes} bytes in all");
        _stored = new(schema.IsJson, maxBytes);
        _distances = [.. load.Distances.Select(d => (new DistanceReader(schema, d.Range, _stored), d.Name))];
        (_isWholeHash, _allMatches) = (load.IsWhole && !schema.IsJson, load.AllMatches);
        if (load.IsWhole && schema.IsJson)
            _wanted.Add((new(schema, "$"), "$"));
        foreach (var (text, name) in load.Values)
        {
            var path = new ValuePath(schema, text);
            var isInWhole = load.IsWhole && name == text && (!schema.IsJson || text == "$");
            // A bare name is an unknown attribute, not a legacy path.
            var isPath = !schema.IsJson || text.StartsWith('$') || schema.Fields.Any(field => field.Path == text);
            if (path.IsKey || (isPath && !isInWhole))
                _wanted.Add((path, name));
        }
        HashFields = schema.IsJson || load.IsWhole ? null : [
            .. _wanted.Select(static wanted => wanted.Path.Bytes),
            .. load.Distances.Select(static distance => Encoding.Latin1.GetBytes(distance.Range.Field.Path))];
    }

    /// <summary>The fields that it reads of a hash; null for documents and whole hashes.</summary>
    public IReadOnlyCollection<byte[]>? HashFields { get; }

    /// <summary>The values that are present; null if the key is gone.</summary>
    /// <exception cref="SearchException">They are too large.</exception>
    public (string Name, string? Value)[]? Read(IKeyspace keyspace, string key, Budget budget)
    {
        try
        {
            if (!_stored.Open(keyspace, key, budget))
                return null;
            foreach (var field in _isWholeHash ? _stored.Members : default)
                _values.Add((_stored.Copy(field.Name), _stored.Copy(field.Value)));
            foreach (var (path, name) in _wanted)
            {
                if (_stored.TryRender(path, _allMatches, out var value))
                    _values.Add((name, value));
            }
            for (var i = _distances.Length - 1; i >= 0; i--)
                Prepend(_distances[i].Name, _distances[i].Reader.Read());
            return [.. _values];
        }
        catch (JsonRefusedException refusal)
        {
            throw new SearchException(
                $"ERR a document cannot be loaded: {_stored.ReasonOf(refusal)}; ask for less with RETURN or LOAD");
        }
        finally
        {
            _values.Clear();
            _stored.Close();
        }
    }

    // A distance hides a hash field of its name.
    private void Prepend(string name, string? distance)
    {
        _values.RemoveAll(value => value.Name == name);
        if (distance is not null)
            _values.Insert(0, (name, distance));
    }
}
