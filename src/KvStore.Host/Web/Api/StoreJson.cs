using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using KvStore.Client;
using KvStore.Host.Web.Access;

namespace KvStore.Host.Web.Api;

/// <summary>
/// The store's bytes and replies in JSON.
/// <code>
/// bytes = string | {"base64": string}      ; a string if they are valid UTF-8
/// reply = bytes | integer | boolean | null | [reply …] | {"map": [[reply, reply] …]} | {"error": string}
/// </code>
/// </summary>
internal static class StoreJson
{
    /// <summary>Writes <see cref="Reply"/> and <see cref="KvValue"/> properties in this form.</summary>
    public static JsonSerializerOptions Options { get; } = new(JsonSerializerDefaults.Web)
    {
        // Only ever served as JSON, with nosniff. Control characters are still escaped.
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        // A map takes three levels for each of a reply's.
        MaxDepth = (ReplyReader.MaxDepth * 3) + 8,
        Converters =
        {
            new Writer<Reply>(Write),
            new Writer<KvValue>(static (json, value) => WriteBytes(json, value.AsMemory().Span)),
        },
    };

    /// <summary>Reads bytes; a number counts as its text.</summary>
    /// <exception cref="ApiException">The element is something else.</exception>
    public static byte[] ReadBytes(JsonElement element, string name)
    {
        try
        {
            if (element.ValueKind == JsonValueKind.String)
                return Encoding.UTF8.GetBytes(element.GetString()!);
            if (element.ValueKind == JsonValueKind.Number)
                return Encoding.UTF8.GetBytes(element.GetRawText());
            if (element.ValueKind == JsonValueKind.Object
                && element.TryGetProperty("base64", out var encoded)
                && encoded.TryGetBytesFromBase64(out var bytes))
                return bytes;
        }
        catch (InvalidOperationException)
        {
            // Invalid UTF-8, or base64 that is not a string.
        }
        throw ApiException.Invalid($"{name} must be a valid string, a number, or {{\"base64\": \"...\"}}");
    }

    private static void Write(Utf8JsonWriter json, Reply reply)
    {
        switch (reply.Kind)
        {
            case ReplyKind.Null:
                json.WriteNullValue();
                break;
            case ReplyKind.Integer:
                json.WriteNumberValue(reply.Integer);
                break;
            case ReplyKind.Boolean:
                json.WriteBooleanValue(reply.Integer != 0);
                break;
            case ReplyKind.Error:
                json.WriteStartObject();
                json.WriteString("error", reply.ToString());
                json.WriteEndObject();
                break;
            case ReplyKind.Map:
                json.WriteStartObject();
                json.WriteStartArray("map");
                foreach (var pair in reply.Items.Chunk(2))
                    WriteArray(json, pair);
                json.WriteEndArray();
                json.WriteEndObject();
                break;
            case ReplyKind.Array or ReplyKind.Set or ReplyKind.Push:
                WriteArray(json, reply.Items);
                break;
            default:
                WriteBytes(json, reply.Bytes.Span);
                break;
        }
    }

    private static void WriteArray(Utf8JsonWriter json, IEnumerable<Reply> items)
    {
        json.WriteStartArray();
        foreach (var item in items)
            Write(json, item);
        json.WriteEndArray();
    }

    private static void WriteBytes(Utf8JsonWriter json, ReadOnlySpan<byte> bytes)
    {
        if (Utf8.IsValid(bytes))
        {
            json.WriteStringValue(bytes);
            return;
        }
        json.WriteStartObject();
        json.WriteBase64String("base64", bytes);
        json.WriteEndObject();
    }

    private sealed class Writer<T>(Action<Utf8JsonWriter, T> write) : JsonConverter<T>
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException();

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            write(writer, value);
    }
}
