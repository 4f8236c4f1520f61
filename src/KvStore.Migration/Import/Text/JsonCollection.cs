using System.Buffers;
using System.Text;
using System.Text.Json;
using KvStore.DataTypes.Hashes;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Text;

/// <summary>
/// Reads the values of one collection's lines. Invalid ones throw <see cref="FormatException"/>.
/// <code>
/// string     = bytes
/// list, set  = [ bytes, ... ]
/// hash, zset = { name: value, ... } | [ [ name, value ], ... ]     a field may be [ name, value, deadline ]
/// stream     = { entries: [ { id, fields: like a hash } ], lastId, entriesAdded, maxDeletedId, groups: [ group ] }
/// group      = { name, lastDeliveredId, entriesRead, consumers: [ { name, seenAt, activeAt } ],
///                pending: [ { id, consumer, deliveredAt, deliveries } ] }
/// </code>
/// A group continues if the next one has the same name.
/// </summary>
internal sealed class JsonCollection(RecordKey key, CollectionKind kind, IRecordSink sink)
{
    private const string NoPairs = "fields and scores must be an object, or an array of [name, value] pairs";

    private readonly int _database = key.Database;
    private readonly byte[] _key = key.Name.ToArray();
    private readonly ArrayBufferWriter<byte> _name = new();
    private readonly ArrayBufferWriter<byte> _value = new();

    // The state of a stream.
    private EntryId _lastId;
    private long _length;
    private bool _hasAllEntries;
    private byte[]? _group;

    private delegate void PairHandler(ReadOnlySpan<byte> name, JsonElement value);

    public bool IsContinuedBy(JsonLine line) =>
        !line.IsDocument && !line.IsDump && (line.Kind ?? CollectionKind.String) == kind
        && line.Key.Database == _database && line.Key.Name.SequenceEqual(_key);

    public void Read(ReadOnlyMemory<byte> json)
    {
        using var document = JsonDocument.Parse(json);
        var root = document.RootElement;
        switch (kind)
        {
            case CollectionKind.Hash when root.ValueKind == JsonValueKind.Array:
                foreach (var field in root.EnumerateArray())
                    ReadField(field);
                break;
            case CollectionKind.Hash:
                ReadPairs(root, (name, value) => sink.Field(name, JsonBytes.Read(value, _value)));
                break;
            case CollectionKind.SortedSet:
                ReadPairs(root, (member, score) => sink.Scored(member, ScoreOf(score)));
                break;
            case CollectionKind.String:
                sink.Item(JsonBytes.Read(root, _value));
                break;
            case CollectionKind.Stream:
                ReadStream(root);
                break;
            default:
                if (root.ValueKind != JsonValueKind.Array)
                    throw new FormatException("the value of a list or set must be an array");
                foreach (var item in root.EnumerateArray())
                    sink.Item(JsonBytes.Read(item, _value));
                break;
        }
    }

    private static double ScoreOf(JsonElement score) => score.ValueKind switch
    {
        JsonValueKind.Number when score.TryGetDouble(out var number) && double.IsFinite(number) => number,
        JsonValueKind.String when score.ValueEquals("inf") || score.ValueEquals("+inf") => double.PositiveInfinity,
        JsonValueKind.String when score.ValueEquals("-inf") => double.NegativeInfinity,
        _ => throw new FormatException("a score must be a number, \"inf\" or \"-inf\""),
    };

    private static void CheckObject(JsonElement value, params string[] names)
    {
        if (value.ValueKind != JsonValueKind.Object
            || !value.EnumerateObject().All(p => Array.Exists(names, p.NameEquals)))
            throw new FormatException($"expected an object whose properties are among {string.Join(", ", names)}");
    }

    private static JsonElement? Find(JsonElement owner, string name) =>
        owner.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null ? value : null;

    private static JsonElement Get(JsonElement owner, string name) =>
        Find(owner, name) ?? throw new FormatException($"\"{name}\" is missing");

    private static JsonElement[] Items(JsonElement owner, string name) => Find(owner, name) switch
    {
        null => [],
        { ValueKind: JsonValueKind.Array } items => [.. items.EnumerateArray()],
        _ => throw new FormatException($"\"{name}\" must be an array"),
    };

    private static long Integer(JsonElement owner, string name, long? otherwise = null) =>
        Find(owner, name) is null && otherwise is { } number ? number
            : Get(owner, name) is { ValueKind: JsonValueKind.Number } value && value.TryGetInt64(out number) ? number
            : throw new FormatException($"\"{name}\" must be a whole number");

    private static EntryId Id(JsonElement owner, string name, EntryId? otherwise = null) =>
        Find(owner, name) is null && otherwise is { } id ? id
            : EntryId.TryParse(Encoding.UTF8.GetBytes(Get(owner, name).ToString()), out id) ? id
            : throw new FormatException($"\"{name}\" must be an ID such as \"1700000000000-0\"");

    private void ReadField(JsonElement field)
    {
        if (field.ValueKind != JsonValueKind.Array || field.GetArrayLength() is not (2 or 3))
            throw new FormatException(NoPairs);
        var deadlineMs = 0L;
        if (field.GetArrayLength() == 3
            && (field[2].ValueKind != JsonValueKind.Number || !field[2].TryGetInt64(out deadlineMs)
                || deadlineMs is < 1 or > FieldArguments.MaxDeadlineMs))
            throw new FormatException("the deadline of a field must be a time in Unix milliseconds");
        if (deadlineMs > 0)
            UnixTime.CheckMs(deadlineMs, "the deadline of a field");
        sink.Field(JsonBytes.Read(field[0], _name), JsonBytes.Read(field[1], _value), deadlineMs);
    }

    private void ReadPairs(JsonElement pairs, PairHandler handler)
    {
        if (pairs.ValueKind == JsonValueKind.Object)
        {
            foreach (var property in pairs.EnumerateObject())
                handler(Encoding.UTF8.GetBytes(property.Name), property.Value);
            return;
        }
        if (pairs.ValueKind != JsonValueKind.Array)
            throw new FormatException(NoPairs);
        foreach (var pair in pairs.EnumerateArray())
        {
            if (pair.ValueKind != JsonValueKind.Array || pair.GetArrayLength() != 2)
                throw new FormatException(NoPairs);
            handler(JsonBytes.Read(pair[0], _name), pair[1]);
        }
    }

    private void ReadStream(JsonElement stream)
    {
        CheckObject(stream, "entries", "lastId", "entriesAdded", "maxDeletedId", "groups");
        foreach (var entry in Items(stream, "entries"))
            ReadEntry(entry);
        if ((Find(stream, "lastId") ?? Find(stream, "entriesAdded") ?? Find(stream, "maxDeletedId")) is not null)
            ReadCounters(stream);
        foreach (var group in Items(stream, "groups"))
            ReadGroup(group);
    }

    private void ReadEntry(JsonElement entry)
    {
        CheckObject(entry, "id", "fields");
        var id = Id(entry, "id");
        if (_hasAllEntries)
            throw new FormatException("a stream's entries must come before its counters and groups");
        if (id.Order <= _lastId.Order)
            throw new FormatException($"the ID {id} is not greater than {_lastId}");
        var fields = new List<byte[]>();
        ReadPairs(
            Get(entry, "fields"),
            (name, value) => fields.AddRange(name.ToArray(), JsonBytes.Read(value, _value).ToArray()));
        if (fields.Count == 0)
            throw new FormatException($"the entry {id} has no fields");
        (_lastId, _length) = (id, _length + 1);
        sink.Entry(id, fields);
    }

    private void ReadCounters(JsonElement stream)
    {
        var lastId = Id(stream, "lastId", _lastId);
        var maxDeletedId = Id(stream, "maxDeletedId", default(EntryId));
        var added = Integer(stream, "entriesAdded", _length);
        if (lastId.Order < _lastId.Order || added < _length)
            throw new FormatException("\"lastId\" or \"entriesAdded\" is less than the stream's entries show");
        _hasAllEntries = true;
        sink.Counters(lastId, added, maxDeletedId);
    }

    private void ReadGroup(JsonElement group)
    {
        CheckObject(group, "name", "lastDeliveredId", "entriesRead", "consumers", "pending");
        _hasAllEntries = true;
        var name = JsonBytes.Read(Get(group, "name"), _name);
        if (_group is null || !name.SequenceEqual(_group))
        {
            _group = name.ToArray();
            sink.Group(name, Id(group, "lastDeliveredId"), Integer(group, "entriesRead", -1));
        }
        foreach (var consumer in Items(group, "consumers"))
        {
            CheckObject(consumer, "name", "seenAt", "activeAt");
            var seenAtMs = Integer(consumer, "seenAt");
            var activeAtMs = Integer(consumer, "activeAt", seenAtMs);
            sink.Consumer(JsonBytes.Read(Get(consumer, "name"), _name), seenAtMs, activeAtMs);
        }
        foreach (var pending in Items(group, "pending"))
        {
            CheckObject(pending, "id", "consumer", "deliveredAt", "deliveries");
            var consumer = JsonBytes.Read(Get(pending, "consumer"), _name);
            sink.Pending(Id(pending, "id"), consumer, Integer(pending, "deliveredAt"), Integer(pending, "deliveries"));
        }
    }
}
