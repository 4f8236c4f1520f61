using System.Text;

namespace KvStore.Protocol.Resp;

/// <content>Replies that another node has written.</content>
public sealed partial class ReplyWriter
{
    /// <summary>The format in which another node must write a reply for <see cref="Relay"/>.</summary>
    public static ReplyFormat RelayFormatOf(ReplyFormat format) =>
        format == ReplyFormat.Text ? ReplyFormat.Resp3 : format;

    /// <summary>
    /// Writes one complete reply that is encoded in <see cref="RelayFormatOf"/> the current format. The limit applied
    /// when the reply was built. Applying it again could drop elements that the command has already popped.
    /// </summary>
    /// <exception cref="FormatException">It has to be converted to text, and is not RESP.</exception>
    public void Relay(ReadOnlySpan<byte> reply)
    {
        var outer = _buffer.BeginUnlimited();
        try
        {
            WriteRelayed(reply);
        }
        finally
        {
            _buffer.EndNested(outer);
        }
    }

    private void WriteRelayed(ReadOnlySpan<byte> reply)
    {
        if (Format != ReplyFormat.Text)
        {
            if (reply is [(byte)'-', ..])
                _errorAt = _buffer.Length + 2;
            _buffer.Write(reply);
            return;
        }
        // Text flattens nested arrays, so the values can be converted one by one.
        while (!reply.IsEmpty)
            reply = RelayAsText(reply);
    }

    private ReadOnlySpan<byte> RelayAsText(ReadOnlySpan<byte> reply)
    {
        var end = reply.IndexOf("\r\n"u8);
        if (end < 1)
            throw new FormatException("A relayed reply is not RESP.");
        var line = reply[1..end];
        var rest = reply[(end + 2)..];
        switch ((char)reply[0])
        {
            case '$':
                Bulk(rest[..LengthOf(line)]);
                return rest[(LengthOf(line) + 2)..];
            case '=':
                Verbatim(rest["txt:".Length..LengthOf(line)]);
                return rest[(LengthOf(line) + 2)..];
            case '*' or '~' or '>':
                Array(LengthOf(line));
                break;
            case '%':
                Map(LengthOf(line));
                break;
            case '-':
                Error(line);
                break;
            case '_':
                Null();
                break;
            case '#':
                Boolean(line is [(byte)'t']);
                break;
            default:
                Simple(line);
                break;
        }
        return rest;
    }

    private static int LengthOf(ReadOnlySpan<byte> digits) =>
        AsciiInteger.TryParse(digits, out var length) && length is >= 0 and <= int.MaxValue
            ? (int)length
            : throw new FormatException($"A relayed reply has the length '{Encoding.Latin1.GetString(digits)}'.");
}
