using KvStore.Core.Replication.Messages;

namespace KvStore.Protocol.Peer;

/// <summary>Joins the parts that one node sends. They come in order, and for one message at a time.</summary>
public sealed class IncomingMessage
{
    private MessagePart? _first;
    private byte[] _bytes = [];
    private int _length;
    private int _ticks;

    /// <summary>The ticks since the last part.</summary>
    public int StalledTicks { get; private set; }

    /// <summary>True while the current message has been arriving for long.</summary>
    public bool IsLong => _first is not null && _ticks >= PacedQueue.LongTicks;

    /// <summary>Counts a tick of the owner.</summary>
    public void Tick() => (_ticks, StalledTicks) = (_ticks + 1, StalledTicks + 1);

    /// <summary>Takes in a part, and returns the message if that completes it.</summary>
    /// <exception cref="FormatException">The joined bytes are not a message.</exception>
    public PeerMessage? Add(MessagePart part, ulong clockLimit)
    {
        if (part.Offset == 0 && !IsOfMessage(part))
            (_first, _bytes, _length, _ticks) = (part, GC.AllocateUninitializedArray<byte>(part.TotalBytes), 0, 0);
        if (!IsOfMessage(part) || part.Offset != _length)
            return null;
        part.Bytes.CopyTo(_bytes.AsMemory(_length));
        (_length, StalledTicks) = (_length + part.Bytes.Length, 0);
        if (_length < part.TotalBytes)
            return null;
        (var whole, _first, _bytes) = (_bytes, null, []);
        return PeerCodec.Decode(whole, char.ToString((char)part.Kind), clockLimit) is not PartMessage and var message
            ? message
            : throw new FormatException("A message in parts is itself a part.");
    }

    private bool IsOfMessage(MessagePart part) =>
        (_first?.Replica, _first?.Number, _first?.TotalBytes) == (part.Replica, part.Number, part.TotalBytes);
}
