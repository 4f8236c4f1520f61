using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using KvStore.Core.Memory;
using KvStore.Core.Storage.Documents;

namespace KvStore.Commands.Values.Json;

/// <summary>Which numbers of a text keep the digits that a double would round (<see cref="ExactNumber"/>).</summary>
internal enum KeptDigits
{
    /// <summary>None, as in RedisJSON.</summary>
    None,

    /// <summary>Those that KvStore.Client has marked.</summary>
    Marked,

    /// <summary>All, because the text is a stored document.</summary>
    All,
}

/// <summary>
/// The form in which documents are stored and replied, so it never changes. It has no white space and no repeated
/// names, only the escapes that JSON requires, and numbers as <see cref="JsonNumber"/> prints them. Equal strings
/// therefore have equal bytes. Only an <see cref="ExactNumber"/> stays as it was given.
/// </summary>
internal static class CompactJson
{
    /// <summary>The limit of valkey-json. It also bounds every recursion over a document.</summary>
    public const int MaxDepth = 128;

    // KvStore.Client sends an exact number as a string with this ending. No serializer escapes a letter but not the
    // digits, so other clients' strings are safe. A server that does not know the mark keeps the digits in a string.
    private static ReadOnlySpan<byte> ExactMark => @"\u0045-0"u8;

    // One more level, so that a document that is too deep is told from a malformed one.
    public static Utf8JsonReader ReaderOf(ReadOnlySpan<byte> text) =>
        new(text, new JsonReaderOptions { MaxDepth = MaxDepth + 1 });

    /// <summary>Converts any JSON text.</summary>
    /// <exception cref="JsonRefusedException">It is malformed or too deep.</exception>
    public static JsonItem Parse(ReadOnlySpan<byte> text, JsonBudget budget, KeptDigits kept = KeptDigits.None)
    {
        if (!Utf8.IsValid(text))
            throw new JsonRefusedException("ERR invalid JSON: it is not UTF-8");
        var output = new ArrayBufferWriter<byte>(text.Length + 1);
        var reader = ReaderOf(text);
        bool mayRepeat;
        try
        {
            reader.Read();
            mayRepeat = Copy(ref reader, output, names: [], kept);
            // Throws if anything follows the value.
            reader.Read();
        }
        catch (JsonException error)
        {
            throw new JsonRefusedException(
                $"ERR invalid JSON at line {error.LineNumber + 1} column {error.BytePositionInLine + 1}");
        }
        catch (InvalidOperationException)
        {
            throw new JsonRefusedException("ERR invalid JSON: an escape is half of a surrogate pair");
        }
        var item = new JsonItem(output.WrittenMemory, budget);
        if (!mayRepeat)
            return item;
        DropRepeatedNames(item);
        return new(new JsonOutput(output.WrittenCount).TextOf(item), budget);
    }

    /// <summary>Whether a text already has this form.</summary>
    public static bool IsValid(ReadOnlySpan<byte> text, KeptDigits kept)
    {
        try
        {
            return Parse(text, new JsonBudget(), kept).Text.Span.SequenceEqual(text);
        }
        catch (JsonRefusedException)
        {
            return false;
        }
    }

    /// <summary>Refuses a value that is too deep within so many brackets.</summary>
    public static void CheckDepth(ReadOnlySpan<byte> text, int depth = 0)
    {
        if (text.Count((byte)'[') + text.Count((byte)'{') <= MaxDepth - depth)
            return;
        for (var reader = ReaderOf(text); reader.Read();)
            CheckDepth(ref reader, depth);
    }

    /// <summary>Makes a JSON string. Utf8JsonWriter cannot, because each of its encoders escapes emoji.</summary>
    public static ReadOnlyMemory<byte> Quote(ReadOnlySpan<byte> text)
    {
        var output = new ArrayBufferWriter<byte>(text.Length + 2);
        var digits = "0123456789abcdef"u8;
        output.Write("\""u8);
        foreach (var next in text)
        {
            if (next is >= 0x20 and not ((byte)'"' or (byte)'\\'))
                output.Write([next]);
            else if ("\"\\\b\f\n\r\t"u8.IndexOf(next) is >= 0 and var known)
                output.Write([(byte)'\\', "\"\\bfnrt"u8[known]]);
            else
                output.Write([.. "\\u00"u8, digits[next >> 4], digits[next & 0xF]]);
        }
        output.Write("\""u8);
        return output.WrittenMemory;
    }

    /// <summary>The contents of a JSON string.</summary>
    public static ReadOnlySpan<byte> Unquote(ReadOnlySpan<byte> text)
    {
        var reader = ReaderOf(text);
        reader.Read();
        return reader.ValueIsEscaped ? Unescape(ref reader) : text[1..^1];
    }

    private static ReadOnlySpan<byte> Unescape(scoped ref Utf8JsonReader reader)
    {
        var bytes = new byte[reader.ValueSpan.Length];
        return bytes.AsSpan(0, reader.CopyString(bytes));
    }

    private static void CheckDepth(ref Utf8JsonReader reader, int depth = 0)
    {
        if (reader.CurrentDepth + depth >= MaxDepth
            && reader.TokenType is JsonTokenType.StartArray or JsonTokenType.StartObject)
            throw new JsonRefusedException("ERR recursion limit exceeded");
    }

    // Returns true if an object may repeat a name. The set has a hash of each name with the position of its object.
    private static bool Copy(
        ref Utf8JsonReader reader, ArrayBufferWriter<byte> output, HashSet<(int, ulong)> names, KeptDigits kept)
    {
        CheckDepth(ref reader);
        if (FindExactNumber(ref reader, kept) is { IsEmpty: false } exact)
            output.Write(exact);
        else
            CopyToken(ref reader, output);
        if (reader.TokenType is not (JsonTokenType.StartArray or JsonTokenType.StartObject))
            return false;
        var (start, mayRepeat) = (output.WrittenCount, false);
        while (reader.Read() && reader.TokenType is not (JsonTokenType.EndArray or JsonTokenType.EndObject))
        {
            if (output.WrittenCount > start)
                output.Write(","u8);
            if (reader.TokenType == JsonTokenType.PropertyName)
            {
                var at = output.WrittenCount;
                CopyToken(ref reader, output);
                mayRepeat |= !names.Add((start, ByteHash.Of(output.WrittenSpan[at..], (ulong)start)));
                output.Write(":"u8);
                reader.Read();
            }
            mayRepeat |= Copy(ref reader, output, names, kept);
        }
        output.Write(reader.TokenType == JsonTokenType.EndArray ? "]"u8 : "}"u8);
        return mayRepeat;
    }

    private static ReadOnlySpan<byte> FindExactNumber(scoped ref Utf8JsonReader reader, KeptDigits kept)
    {
        var token = reader.ValueSpan;
        if (kept == KeptDigits.All)
            return reader.TokenType == JsonTokenType.Number && ExactNumber.Is(token) ? token : default;
        if (kept == KeptDigits.None || !reader.ValueIsEscaped || !token.EndsWith(ExactMark))
            return default;
        var number = token[..^ExactMark.Length];
        return ExactNumber.Is(number) && IsNumber(number) ? number : default;
    }

    private static bool IsNumber(ReadOnlySpan<byte> text)
    {
        try
        {
            var reader = ReaderOf(text);
            return reader.Read() && reader.TokenType == JsonTokenType.Number && reader.ValueSpan.Length == text.Length;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private static void CopyToken(ref Utf8JsonReader reader, ArrayBufferWriter<byte> output)
    {
        if (reader.ValueIsEscaped)
        {
            output.Write(Quote(Unescape(ref reader)).Span);
        }
        else if (reader.TokenType is JsonTokenType.String or JsonTokenType.PropertyName)
        {
            output.Write("\""u8);
            output.Write(reader.ValueSpan);
            output.Write("\""u8);
        }
        else if (reader.TokenType == JsonTokenType.Number
            && JsonNumber.Parse(reader.ValueSpan) is { Integer: null } number)
        {
            if (!double.IsFinite(number.Real))
                throw new JsonRefusedException("ERR invalid JSON: number out of range");
            Encoding.ASCII.GetBytes(number.ToString(), output);
        }
        else
        {
            output.Write(reader.ValueSpan);
        }
    }

    // The last value takes the place of the first.
    private static void DropRepeatedNames(JsonItem item)
    {
        if (item.Kind == JsonKind.Object)
        {
            var last = item.ChildrenByName();
            List<JsonItem> kept = [.. item.Children.Select(child => last[child.Name]).Distinct()];
            item.Children.Clear();
            item.Children.AddRange(kept);
        }
        if (item.IsContainer)
            item.Children.ForEach(DropRepeatedNames);
    }
}
