using System.Buffers;
using System.Text.Json;
using KvStore.Commands.Values.Json;
using KvStore.Commands.Values.Rdb;
using KvStore.DataTypes.Json;
using KvStore.Migration.Import.Records;
using KvStore.Migration.Import.Redis;

namespace KvStore.Migration.Import.Text;

/// <summary>
/// The properties of one line of JSON Lines. It is reused, so a line with a string allocates nothing. The format is in
/// docs/reference/import-formats.md.
/// </summary>
internal sealed class JsonLine
{
    /// <summary>The names of <see cref="CollectionKind"/>, as TYPE gives them.</summary>
    private static readonly string[] TypeNames = ["hash", "list", "set", "zset", "stream"];

    private readonly ArrayBufferWriter<byte> _key = new();
    private readonly ArrayBufferWriter<byte> _text = new();
    private Property _seen;
    private int _database;
    private long? _expiresAtMs;
    private bool _isDecoded;

    [Flags]
    private enum Property
    {
        None = 0,
        Key = 1,
        Value = 2,
        Db = 4,
        Type = 8,
        ExpiresAt = 16,
        More = 32,
        Deleted = 64,
        Format = 128,
        Version = 256,
        End = 512,
        Keys = 1024,
    }

    public RecordKey Key => new(_database, _key.WrittenSpan, _expiresAtMs);

    /// <summary>The type; null for a string, a document or a filter.</summary>
    public CollectionKind? Kind { get; private set; }

    /// <summary>Whether <see cref="Value"/> is a JSON document.</summary>
    public bool IsDocument { get; private set; }

    /// <summary>Whether <see cref="Text"/> is the dump of a module's value.</summary>
    public bool IsDump { get; private set; }

    /// <summary>The value as JSON.</summary>
    public ReadOnlyMemory<byte> Value { get; private set; }

    /// <summary>The value of a string.</summary>
    public ReadOnlySpan<byte> Text => _text.WrittenSpan;

    /// <summary>Whether the next line continues this key.</summary>
    public bool HasMore { get; private set; }

    /// <summary>Whether the key disappeared while it was exported.</summary>
    public bool IsDeleted { get; private set; }

    public bool IsHeader => _seen == (Property.Format | Property.Version);

    public bool IsEnd => _seen == (Property.End | Property.Keys);

    /// <summary>The number of keys that an end line states.</summary>
    public long Keys { get; private set; }

    /// <summary>Reads a line, which must stay unchanged while <see cref="Value"/> is used.</summary>
    /// <exception cref="FormatException">The line is no record, header or end line.</exception>
    /// <exception cref="JsonException">It is not JSON.</exception>
    public void Parse(ReadOnlyMemory<byte> line)
    {
        (_seen, _database, _expiresAtMs, _isDecoded) = (Property.None, 0, null, false);
        (Kind, HasMore, IsDeleted, IsDocument, IsDump) = (null, false, false, false, false);
        var reader = CompactJson.ReaderOf(line.Span);
        if (!reader.Read() || reader.TokenType != JsonTokenType.StartObject)
            throw new FormatException("expected one JSON object on each line; jq -c '.[]' converts an array");
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var property = PropertyOf(ref reader);
            if ((_seen & property) != Property.None)
                throw new FormatException($"\"{reader.GetString()}\" appears twice");
            _seen |= property;
            reader.Read();
            ReadProperty(ref reader, property, line);
        }
        // Throws if anything follows the object.
        reader.Read();
        if (!IsHeader && !IsEnd)
            CheckRecord();
    }

    private static Property PropertyOf(ref Utf8JsonReader reader) =>
        reader.ValueTextEquals("key"u8) ? Property.Key
            : reader.ValueTextEquals("value"u8) ? Property.Value
            : reader.ValueTextEquals("db"u8) ? Property.Db
            : reader.ValueTextEquals("type"u8) ? Property.Type
            : reader.ValueTextEquals("expiresAt"u8) ? Property.ExpiresAt
            : reader.GetString() switch
            {
                "more" => Property.More,
                "deleted" => Property.Deleted,
                "format" => Property.Format,
                "version" => Property.Version,
                "end" => Property.End,
                "keys" => Property.Keys,
                var name => throw new FormatException(
                    $"unknown property \"{name}\"; a record has key, value, type, db and expiresAt"),
            };

    private static long Integer(ref Utf8JsonReader reader, long max, string error)
    {
        if (reader.TokenType != JsonTokenType.Number)
            throw new FormatException(error);
        // Data frames write whole numbers as 1.0.
        if (!reader.TryGetInt64(out var number))
            number = reader.TryGetDecimal(out var exact) && exact % 1 == 0 && Math.Abs(exact) <= max ? (long)exact : -1;
        return number >= 0 && number <= max ? number : throw new FormatException(error);
    }

    private static bool Flag(ref Utf8JsonReader reader) => reader.TokenType is JsonTokenType.True or JsonTokenType.False
        ? reader.GetBoolean()
        : throw new FormatException("\"more\", \"deleted\" and \"end\" must be true or false");

    private static CollectionKind? KindOf(ref Utf8JsonReader reader)
    {
        var isText = reader.TokenType == JsonTokenType.String;
        if (isText && reader.ValueTextEquals("string"u8))
            return null;
        return isText && Array.IndexOf(TypeNames, reader.GetString()) is >= 0 and var index
            ? (CollectionKind)index
            : throw new FormatException(
                "\"type\" must be string, hash, list, set, zset, stream, ReJSON-RL or that of a module");
    }

    private void ReadProperty(ref Utf8JsonReader reader, Property property, ReadOnlyMemory<byte> line)
    {
        switch (property)
        {
            case Property.Key when !JsonBytes.TryRead(ref reader, _key):
                throw new FormatException($"\"key\" must be {JsonBytes.Forms}");
            case Property.Value:
                var start = (int)reader.TokenStartIndex;
                // The type may follow, so an object has to wait.
                _isDecoded = reader.TokenType != JsonTokenType.StartObject && JsonBytes.TryRead(ref reader, _text);
                reader.Skip();
                Value = line[start..(int)reader.BytesConsumed];
                break;
            case Property.Db:
                _database = (int)Integer(ref reader, int.MaxValue, "\"db\" must be the number of a database");
                break;
            case Property.Type:
                IsDocument = reader.TokenType == JsonTokenType.String && reader.ValueTextEquals(JsonType.TypeName);
                // The type of a module has nine characters. The node knows which there are.
                IsDump = !IsDocument && reader is { TokenType: JsonTokenType.String, ValueSpan.Length: 9 };
                Kind = IsDocument || IsDump ? null : KindOf(ref reader);
                break;
            case Property.ExpiresAt when reader.TokenType != JsonTokenType.Null:
                _expiresAtMs = Integer(ref reader, long.MaxValue, "\"expiresAt\" must be Unix time in milliseconds");
                break;
            case Property.More:
                HasMore = Flag(ref reader);
                break;
            case Property.Deleted:
                IsDeleted = Flag(ref reader);
                break;
            case Property.End:
                Flag(ref reader);
                break;
            case Property.Keys:
                Keys = Integer(ref reader, long.MaxValue, "\"keys\" must be a number");
                break;
            case Property.Format
                when reader.TokenType != JsonTokenType.String || !reader.ValueTextEquals("kv-export"u8):
                throw new FormatException("\"format\" must be \"kv-export\"");
            case Property.Version:
                Integer(ref reader, 1, "this kv reads only version 1 of the format");
                break;
        }
    }

    private void CheckRecord()
    {
        if (_seen >= Property.Format)
            throw new FormatException("a header has only \"format\" and \"version\", an end line \"end\" and \"keys\"");
        if ((_seen & Property.Key) == Property.None)
            throw new FormatException("\"key\" is missing");
        if ((_seen & Property.Value) == Property.None && !IsDeleted)
            throw new FormatException("\"value\" is missing");
        if (IsDocument && (HasMore || IsDeleted))
            throw new FormatException("a JSON document must be on one line");
        if (Kind is not null || IsDocument)
            return;
        if (!IsDeleted && !_isDecoded && !JsonBytes.TryRead(Value.Span, _text))
            throw new FormatException($"\"value\" must be {JsonBytes.Forms}; a collection needs a \"type\"");
        if (IsDump && (HasMore || IsDeleted || !ModuleValues.IsPayload(Text) || !DumpPayload.IsSound(Text)))
        {
            throw new FormatException("\"type\" is taken for that of a module, and a key of a module must be on one "
                + "line, with the value that kv export wrote");
        }
    }
}
