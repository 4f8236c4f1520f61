using System.Text;

namespace KvStore.Core.Binary;

/// <summary>The fields that only this engine's messages have.</summary>
internal static class WireFields
{
    /// <summary>A gossip of a small cluster fits without growing.</summary>
    public const int UsualBytes = 1024;

    /// <summary>A count or a time, bounded so that adding to it cannot overflow.</summary>
    public static long Count64(this ref ByteReader reader) =>
        reader.Number() is <= long.MaxValue / 4 and var value ? value : throw reader.Malformed("a huge number");

    /// <summary>A bounded 16-bit count of items that take at least <paramref name="itemBytes"/> each.</summary>
    public static int Count(this ref ByteReader reader, int max, int itemBytes, string what) =>
        reader.ShortCount(itemBytes) is var count && count <= max
            ? count
            : throw reader.Malformed($"{count} {what}, where at most {max} are allowed");

    public static void Count(this ByteWriter writer, int count, int max, string what) => writer.UInt16(
        count <= max
            ? count
            : throw new ArgumentException($"{count} {what} cannot be sent: at most {max} are allowed.", nameof(count)));

    /// <summary>A length in 7-bit groups, the lowest first, and that many bytes of UTF-8.</summary>
    public static string LongText(this ref ByteReader reader)
    {
        var length = 0;
        for (var shift = 0; ; shift += 7)
        {
            var group = reader.Byte();
            if (shift > 21 && group > 7)
                throw reader.Malformed("a text that is longer than any message");
            length |= (group & 0x7F) << shift;
            if (group < 0x80)
                return reader.Utf8Text(length);
        }
    }

    public static void LongText(this ByteWriter writer, string text)
    {
        var length = Encoding.UTF8.GetByteCount(text);
        var left = length;
        for (; left >= 0x80; left >>= 7)
            writer.Byte((byte)(left | 0x80));
        writer.Byte((byte)left);
        Encoding.UTF8.GetBytes(text, writer.Append(length));
    }
}
