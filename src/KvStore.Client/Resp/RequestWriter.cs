using System.Buffers;
using System.Buffers.Text;

namespace KvStore.Client;

/// <summary>Writes requests: <c>"*" count CRLF { "$" length CRLF bytes CRLF }</c>.</summary>
public static class RequestWriter
{
    /// <summary>A type, the digits of a length, and two line ends.</summary>
    private const int AroundValue = 1 + 20 + 2 + 2;

    /// <summary>Up to here a value is written in one piece with what stands around it.</summary>
    private const int ShortValue = 4096;

    /// <summary>Writes one command.</summary>
    public static void Write(IBufferWriter<byte> output, params ReadOnlySpan<KvValue> words)
    {
        ArgumentNullException.ThrowIfNull(output);
        output.Advance(Header(output.GetSpan(AroundValue), '*', words.Length));
        foreach (var word in words)
        {
            var length = word.Length;
            var room = output.GetSpan(AroundValue + Math.Min(length, ShortValue));
            var written = Header(room, '$', length);
            if (length <= ShortValue)
            {
                word.CopyTo(room[written..]);
                written += length;
            }
            else
            {
                output.Advance(written);
                output.Write(word.AsMemory().Span);
                written = 0;
                room = output.GetSpan(2);
            }
            "\r\n"u8.CopyTo(room[written..]);
            output.Advance(written + 2);
        }
    }

    internal static int Header(Span<byte> room, char type, int number)
    {
        room[0] = (byte)type;
        Utf8Formatter.TryFormat(number, room[1..], out var digits);
        "\r\n"u8.CopyTo(room[(1 + digits)..]);
        return digits + 3;
    }
}
