using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using KvStore.Client;

namespace KvStore.Migration.Export;

/// <summary>A key that is being exported.</summary>
/// <param name="Database">Its database.</param>
/// <param name="Name">Its name.</param>
/// <param name="Type">Its type, as TYPE gives it.</param>
/// <param name="ExpiresAtMs">As PEXPIRETIME gives it: negative if it does not expire.</param>
internal sealed record ExportedKey(int Database, byte[] Name, string Type, long ExpiresAtMs)
{
    /// <summary>The length of a string, or the memory of a collection.</summary>
    public long Bytes { get; init; }
}

/// <summary>Writes the lines of an export. The format is in docs/reference/import-formats.md.</summary>
internal sealed class RecordWriter : IDisposable
{
    /// <summary>A line has about this much data, or one member that is larger.</summary>
    private const int LineBytes = 64 * 1024;

    private readonly ArrayBufferWriter<byte> _buffer = new();
    private readonly Stream _output;

    public RecordWriter(Stream output)
    {
        _output = output;
        Json = new Utf8JsonWriter(_buffer, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
        _buffer.Write("{\"format\":\"kv-export\",\"version\":1}\n"u8);
    }

    /// <summary>For the value between <see cref="Begin"/> and <see cref="End"/>.</summary>
    public Utf8JsonWriter Json { get; }

    /// <summary>The number of complete keys.</summary>
    public long Keys { get; private set; }

    /// <summary>Divides members among lines or batches. There is always one, which may be empty.</summary>
    public static List<List<T>> Split<T>(IEnumerable<T> members, Func<T, long> sizeOf, long maxBytes = LineBytes)
    {
        List<List<T>> lines = [[]];
        var bytes = 0L;
        foreach (var member in members)
        {
            var size = sizeOf(member);
            if (bytes > 0 && bytes + size > maxBytes)
            {
                lines.Add([]);
                bytes = 0;
            }
            lines[^1].Add(member);
            bytes += size;
        }
        return lines;
    }

    /// <summary>The approximate size of a reply in a line.</summary>
    public static long SizeOf(Reply reply) => 4 + reply.Bytes.Length + reply.Items.Sum(SizeOf);

    /// <summary>Starts a line, up to the place of its value.</summary>
    public void Begin(ExportedKey key)
    {
        BeginLine(key);
        if (key.ExpiresAtMs >= 0)
            Json.WriteNumber("expiresAt"u8, key.ExpiresAtMs);
        Json.WritePropertyName("value"u8);
    }

    /// <summary>Ends a line, which the next one continues if <paramref name="hasMore"/>.</summary>
    public void End(bool hasMore)
    {
        if (hasMore)
            Json.WriteBoolean("more"u8, value: true);
        else
            Keys++;
        EndLine();
    }

    /// <summary>Revokes the earlier lines of a collection that has disappeared.</summary>
    public void WriteDeleted(ExportedKey key)
    {
        BeginLine(key);
        Json.WriteBoolean("deleted"u8, value: true);
        EndLine();
    }

    public void WriteBytes(Reply bytes) => ReplyJson.WriteBytes(Json, bytes.Bytes.Span);

    /// <summary>Writes names with their values: as an object if JSON allows that, and otherwise as pairs.</summary>
    public void WritePairs(IReadOnlyList<Reply[]> pairs, Action<Reply> writeValue)
    {
        // An entry of a stream may repeat a name, and tools drop such properties.
        if (pairs.All(static pair => pair.Length == 2 && Utf8.IsValid(pair[0].Bytes.Span))
            && pairs.DistinctBy(static pair => pair[0].Value).Count() == pairs.Count)
        {
            Json.WriteStartObject();
            foreach (var pair in pairs)
            {
                Json.WritePropertyName(pair[0].Bytes.Span);
                writeValue(pair[1]);
            }
            Json.WriteEndObject();
            return;
        }
        Json.WriteStartArray();
        foreach (var pair in pairs)
        {
            Json.WriteStartArray();
            WriteBytes(pair[0]);
            writeValue(pair[1]);
            if (pair is [_, _, var deadline])
                Json.WriteNumberValue(deadline.Integer);
            Json.WriteEndArray();
        }
        Json.WriteEndArray();
    }

    /// <summary>Writes the end line.</summary>
    public void Complete()
    {
        Json.WriteStartObject();
        Json.WriteBoolean("end"u8, value: true);
        Json.WriteNumber("keys"u8, Keys);
        EndLine();
        _output.Write(_buffer.WrittenSpan);
        _output.Flush();
    }

    /// <inheritdoc/>
    public void Dispose() => Json.Dispose();

    private void BeginLine(ExportedKey key)
    {
        Json.WriteStartObject();
        Json.WriteNumber("db"u8, key.Database);
        Json.WritePropertyName("key"u8);
        ReplyJson.WriteBytes(Json, key.Name);
        Json.WriteString("type"u8, key.Type);
    }

    private void EndLine()
    {
        Json.WriteEndObject();
        Json.Flush();
        Json.Reset();
        _buffer.Write("\n"u8);
        if (_buffer.WrittenCount < LineBytes)
            return;
        _output.Write(_buffer.WrittenSpan);
        _buffer.ResetWrittenCount();
    }
}
