using KvStore.Core.Replication.Messages;

namespace KvStore.Protocol.Peer;

/// <summary>Joins the parts that one node sends. They are of one message at a time.</summary>
public sealed class IncomingMessage
{
    /// <summary>Parts that have overtaken another wait for it, up to this size in all.</summary>
    private const int MaxEarlyBytes = 1 << 20;

    private const int MaxEarlyParts = 32;

    private readonly List<MessagePart> _early = [];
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
        {
            KeepEarly(part);
            return null;
        }
        for (var next = part; next is not null; next = _early.Find(p => IsOfMessage(p) && p.Offset == _length))
        {
            _early.Remove(next);
            next.Bytes.CopyTo(_bytes.AsMemory(_length));
            (_length, StalledTicks) = (_length + next.Bytes.Length, 0);
        }
        if (_length < part.TotalBytes)
            return null;
        (var whole, _first, _bytes) = (_bytes, null, []);
        return PeerCodec.Decode(whole, char.ToString((char)part.Kind), clockLimit) is not PartMessage and var message
            ? message
            : throw new FormatException("A message in parts is itself a part.");
    }

    private void KeepEarly(MessagePart part)
    {
        _early.Add(part with { Bytes = part.Bytes.ToArray() });
        while (_early.Count > MaxEarlyParts || _early.Sum(static early => early.Bytes.Length) > MaxEarlyBytes)
            _early.RemoveAt(0);
    }

    private bool IsOfMessage(MessagePart part) =>
        (_first?.Replica, _first?.Number, _first?.TotalBytes) == (part.Replica, part.Number, part.TotalBytes);
}
