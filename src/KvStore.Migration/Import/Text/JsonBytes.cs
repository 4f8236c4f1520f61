using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace KvStore.Migration.Import.Text;

/// <summary>Reads bytes from JSON: a string, a number as it is written, or <c>{"base64": "…"}</c>.</summary>
internal static class JsonBytes
{
    public const string Forms = "a string, a number or {\"base64\": \"...\"}";

    /// <summary>Replaces the contents of <paramref name="bytes"/> with the current value.</summary>
    public static bool TryRead(ref Utf8JsonReader reader, ArrayBufferWriter<byte> bytes)
    {
        bytes.ResetWrittenCount();
        switch (reader.TokenType)
        {
            case JsonTokenType.String when reader.ValueIsEscaped:
                bytes.Advance(reader.CopyString(bytes.GetSpan(reader.ValueSpan.Length)));
                return true;
            case JsonTokenType.String or JsonTokenType.Number:
                bytes.Write(reader.ValueSpan);
                return true;
            case JsonTokenType.StartObject:
                if (!reader.Read() || reader.TokenType != JsonTokenType.PropertyName
                    || !reader.ValueTextEquals("base64"u8)
                    || !reader.Read() || reader.TokenType != JsonTokenType.String)
                    return false;
                bytes.Write(reader.TryGetBytesFromBase64(out var decoded)
                    ? decoded
                    : throw new FormatException("invalid base64"));
                return reader.Read() && reader.TokenType == JsonTokenType.EndObject;
            default:
                return false;
        }
    }

    public static bool TryRead(ReadOnlySpan<byte> json, ArrayBufferWriter<byte> bytes)
    {
        var reader = new Utf8JsonReader(json);
        return reader.Read() && TryRead(ref reader, bytes);
    }

    /// <summary>Returns the value, which stays in <paramref name="bytes"/>.</summary>
    /// <exception cref="FormatException">It has none of the forms.</exception>
    public static ReadOnlySpan<byte> Read(JsonElement value, ArrayBufferWriter<byte> bytes) =>
        TryRead(JsonMarshal.GetRawUtf8Value(value), bytes)
            ? bytes.WrittenSpan
            : throw new FormatException($"each name and member of a collection must be {Forms}");
}
