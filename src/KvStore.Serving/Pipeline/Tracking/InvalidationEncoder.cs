using KvStore.Protocol.Resp;
using KvStore.Protocol.Text;

namespace KvStore.Serving.Pipeline.Tracking;

/// <summary>
/// Encodes the messages of client-side caching. The keys are an array, or null for all keys.
/// <code>
///   RESP3   push of "invalidate" keys, or of "tracking-redir-broken" id
///   RESP2   array of "message" "__redis__:invalidate" keys
///   text    "message __redis__:invalidate " key, one line for each key; "(nil)" for all keys
/// </code>
/// </summary>
internal sealed class InvalidationEncoder
{
    private readonly ReplyBuffer _buffer = new(int.MaxValue);
    private readonly ReplyWriter _writer;

    public InvalidationEncoder() => _writer = new ReplyWriter(_buffer);

    public byte[] Invalidation(ReplyFormat format, IReadOnlyList<byte[]>? keys)
    {
        _writer.Begin(format);
        if (format == ReplyFormat.Text)
            WriteLines(keys);
        else
            WriteResp(keys);
        return Take();
    }

    public byte[] BrokenRedirect(long id)
    {
        _writer.Begin(ReplyFormat.Resp3);
        _writer.Push(2);
        _writer.Bulk("tracking-redir-broken"u8);
        _writer.Integer(id);
        return Take();
    }

    private void WriteResp(IReadOnlyList<byte[]>? keys)
    {
        if (_writer.Format == ReplyFormat.Resp3)
        {
            _writer.Push(2);
            _writer.Bulk("invalidate"u8);
        }
        else
        {
            _writer.Push(3);
            _writer.Bulk("message"u8);
            _writer.Bulk("__redis__:invalidate"u8);
        }
        if (keys is null)
        {
            _writer.Null();
            return;
        }
        _writer.Array(keys.Count);
        foreach (var key in keys)
            _writer.Bulk(key);
    }

    private void WriteLines(IReadOnlyList<byte[]>? keys)
    {
        foreach (var key in keys?.Select(Quote) ?? ["(nil)"u8.ToArray()])
            _writer.Simple([.. "message __redis__:invalidate "u8, .. key]);
    }

    private static byte[] Quote(byte[] key)
    {
        if (!TextQuoting.IsNeeded(key))
            return key;
        var quoted = new byte[TextQuoting.MaxLength(key.Length)];
        return quoted[..TextQuoting.Write(quoted, key)];
    }

    private byte[] Take()
    {
        var bytes = _buffer.Written.ToArray();
        _buffer.Clear();
        return bytes;
    }
}
