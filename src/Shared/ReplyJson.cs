using System.Text.Json;
using System.Text.Unicode;
using KvStore.Client;

namespace KvStore;

/// <summary>
/// Converts replies to JSON, in one of two released formats.
/// <code>
/// bytes = string | {"base64": string}      ; a string if they are valid UTF-8
/// reply = bytes | number | boolean | null | [reply …] | map | {"error": string}
/// map   = {"map": [[reply, reply] …]}      ; lossless, for the web API; a double stays a string
///       | {string: reply …}                ; otherwise, for kv; a finite double becomes a number
/// </code>
/// </summary>
internal static class ReplyJson
{
    public static void Write(Utf8JsonWriter json, Reply reply, bool isLossless)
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
            case ReplyKind.Double
                when !isLossless && double.TryParse(reply.Bytes.Span, out var number) && double.IsFinite(number):
                json.WriteNumberValue(number);
                break;
            case ReplyKind.Error:
                json.WriteStartObject();
                json.WriteString("error"u8, reply.ToString());
                json.WriteEndObject();
                break;
            case ReplyKind.Map when isLossless:
                json.WriteStartObject();
                json.WriteStartArray("map"u8);
                foreach (var pair in reply.Items.Chunk(2))
                    WriteArray(json, pair, isLossless);
                json.WriteEndArray();
                json.WriteEndObject();
                break;
            case ReplyKind.Map:
                json.WriteStartObject();
                for (var i = 0; i < reply.Items.Count; i += 2)
                {
                    json.WritePropertyName(reply.Items[i].ToString());
                    Write(json, reply.Items[i + 1], isLossless);
                }
                json.WriteEndObject();
                break;
            case ReplyKind.Array or ReplyKind.Set or ReplyKind.Push:
                WriteArray(json, reply.Items, isLossless);
                break;
            default:
                WriteBytes(json, reply.Bytes.Span);
                break;
        }
    }

    public static void WriteBytes(Utf8JsonWriter json, ReadOnlySpan<byte> bytes)
    {
        if (Utf8.IsValid(bytes))
        {
            json.WriteStringValue(bytes);
            return;
        }
        json.WriteStartObject();
        json.WriteBase64String("base64"u8, bytes);
        json.WriteEndObject();
    }

    private static void WriteArray(Utf8JsonWriter json, IEnumerable<Reply> items, bool isLossless)
    {
        json.WriteStartArray();
        foreach (var item in items)
            Write(json, item, isLossless);
        json.WriteEndArray();
    }
}
