using KvStore.Protocol.Resp;
using KvStore.Serving.Views;

namespace KvStore.Serving.Messaging;

/// <summary>
/// Encodes one message for its subscribers, once for each format that any of them reads: however many they are, they
/// share the bytes.
/// </summary>
internal sealed class PushEncoder
{
    private readonly ReplyBuffer _buffer = new(int.MaxValue);
    private readonly ReplyWriter _writer;
    private readonly byte[]?[] _encoded = new byte[]?[3];

    /// <summary>Creates an encoder with nothing to encode.</summary>
    public PushEncoder() => _writer = new ReplyWriter(_buffer);

    /// <summary>Forgets the message before, as another follows.</summary>
    public void Begin() => Array.Clear(_encoded);

    /// <summary>The message, to subscribers of its channel.</summary>
    public byte[] Message(
        ReplyFormat format, SubscriptionKind kind, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message)
    {
        if (_encoded[(int)format] is { } known)
            return known;
        _writer.Begin(format);
        PushReplies.Message(_writer, kind, channel, message);
        return Keep(format);
    }

    /// <summary>The message, to subscribers of one pattern.</summary>
    public byte[] PatternMessage(
        ReplyFormat format, ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message)
    {
        if (_encoded[(int)format] is { } known)
            return known;
        _writer.Begin(format);
        PushReplies.PatternMessage(_writer, pattern, channel, message);
        return Keep(format);
    }

    /// <summary>A subscriber's position.</summary>
    public byte[] Position(ReplyFormat format, ReadOnlySpan<byte> position)
    {
        if (_encoded[(int)format] is { } known)
            return known;
        _writer.Begin(format);
        PushReplies.Position(_writer, "kvposition"u8, position);
        return Keep(format);
    }

    /// <summary>A line for monitors.</summary>
    public byte[] Line(ReplyFormat format, ReadOnlySpan<byte> line)
    {
        if (_encoded[(int)format] is { } known)
            return known;
        _writer.Begin(format);
        _writer.Simple(line);
        return Keep(format);
    }

    private byte[] Keep(ReplyFormat format)
    {
        var bytes = _buffer.Written.ToArray();
        _buffer.Clear();
        _encoded[(int)format] = bytes;
        return bytes;
    }
}
