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

    /// <summary>Writes one complete reply that this writer has encoded before, in whatever format.</summary>
    public void Replay(ReadOnlySpan<byte> reply)
    {
        var outer = _buffer.BeginUnlimited();
        _buffer.Write(reply);
        _buffer.EndNested(outer);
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
            RelayAsText(ref reply);
    }

    private void RelayAsText(ref ReadOnlySpan<byte> values)
    {
        switch (RespValues.Read(ref values, out var text, out var count))
        {
            case var type when type == '_' || count < 0:
                Null();
                break;
            case '$':
                Bulk(text);
                break;
            case '=':
                Verbatim(text["txt:".Length..]);
                break;
            case '*' or '~' or '>':
                Array(count);
                break;
            case '%':
                Map(count);
                break;
            case '-':
                Error(text);
                break;
            case '#':
                Boolean(text is [(byte)'t']);
                break;
            default:
                Simple(text);
                break;
        }
    }
}
