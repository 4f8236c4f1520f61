using System.Buffers;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Text;

/// <summary>
/// A shortcut for the most common line, which is several times faster than a JSON reader. Any other line, valid or not,
/// is left to <see cref="JsonLine"/>.
/// <code>
/// {[ "db":digit, ] "key":"text", [ "type":"string", ] "value":"text"}      text has no escapes
/// </code>
/// </summary>
internal static class PlainStringLine
{
    private static readonly SearchValues<byte> Special =
        SearchValues.Create([(byte)'"', (byte)'\\', .. Enumerable.Range(0, ' ').Select(static code => (byte)code)]);

    public static bool TryParse(ReadOnlySpan<byte> line, out RecordKey key, out ReadOnlySpan<byte> value)
    {
        key = default;
        value = default;
        var database = 0;
        if (TrySkip(ref line, "{\"db\":"u8))
        {
            if (line is not [>= (byte)'0' and <= (byte)'9', (byte)',', ..])
                return false;
            database = line[0] - '0';
            line = line[2..];
        }
        else if (!TrySkip(ref line, "{"u8))
        {
            return false;
        }
        if (!TrySkip(ref line, "\"key\":\""u8))
            return false;
        key = new RecordKey(database, TakeText(ref line));
        if (!TrySkip(ref line, "\",\"type\":\"string\",\"value\":\""u8) && !TrySkip(ref line, "\",\"value\":\""u8))
            return false;
        value = TakeText(ref line);
        return line.SequenceEqual("\"}"u8);
    }

    private static bool TrySkip(scoped ref ReadOnlySpan<byte> line, scoped ReadOnlySpan<byte> start)
    {
        if (!line.StartsWith(start))
            return false;
        line = line[start.Length..];
        return true;
    }

    private static ReadOnlySpan<byte> TakeText(scoped ref ReadOnlySpan<byte> line)
    {
        var text = line[..Math.Max(0, line.IndexOfAny(Special))];
        line = line[text.Length..];
        return text;
    }
}
