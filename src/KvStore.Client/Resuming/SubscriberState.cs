using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace KvStore.Client;

/// <summary>The kinds of values that a subscriber gets beside ordinary replies.</summary>
internal enum PushKind
{
    None,
    Message,

    /// <summary>Of a subscription, or of its end.</summary>
    Confirmation,

    Position,

    /// <summary>The reply to KVLISTEN, which has a position too.</summary>
    Answer,
}

/// <summary>The subscriptions of a connection, and its position among the messages.</summary>
internal sealed class SubscriberState
{
    private const int MaxBytes = 4 * 1024 * 1024, NameBytes = 64, EntryBytes = 16;

    private readonly HashSet<(string Verb, string Name)> _names = [];
    private readonly Dictionary<ulong, ulong> _position = [];
    private long _bytes;
    private bool _isTooLarge;

    // The owner has a message, or a part of a reply, that the position does not cover.
    private bool _isAheadByMessage;
    private bool _isAheadByReply;

    public bool IsSubscribed => _names.Count > 0 || _isTooLarge;

    /// <summary>False if another node would repeat or omit something.</summary>
    public bool CanMove => !_isTooLarge && !_isAheadByReply && !(IsSubscribed && _isAheadByMessage);

    /// <summary>The kind of a whole array or push.</summary>
    public static PushKind KindOf(ReadOnlySpan<byte> value) => value[1..] switch
    {
        var rest when rest.StartsWith("3\r\n$7\r\nmessage"u8) || rest.StartsWith("4\r\n$8\r\npmessage"u8)
            || rest.StartsWith("3\r\n$8\r\nsmessage"u8) => PushKind.Message,
        var rest when rest.StartsWith("2\r\n$10\r\nkvposition"u8) => PushKind.Position,
        var rest when rest.StartsWith("2\r\n$8\r\nkvlisten"u8) => PushKind.Answer,
        [(byte)'3', (byte)'\r', _, (byte)'$', ..] when Item(value, 0).EndsWith("subscribe"u8) => PushKind.Confirmation,
        _ => PushKind.None,
    };

    /// <summary>Notes a push, or with <see cref="PushKind.None"/> an error of a subscription.</summary>
    public void Note(PushKind kind, ReadOnlySpan<byte> value)
    {
        _isAheadByMessage = kind == PushKind.Message;
        _isAheadByReply |= kind is PushKind.None or PushKind.Confirmation;
        _isAheadByReply &= kind != PushKind.Answer;
        if (kind == PushKind.Confirmation)
            Confirm(Encoding.Latin1.GetString(Item(value, 0)), Encoding.Latin1.GetString(Item(value, 1)));
        else if (kind is PushKind.Position or PushKind.Answer)
            Advance(Item(value, 1));
    }

    public void Clear()
    {
        _names.Clear();
        _position.Clear();
        (_bytes, _isTooLarge) = (0, false);
    }

    /// <summary>Writes the commands that restore it. The last one gets an <see cref="PushKind.Answer"/>.</summary>
    public void WriteTo(IBufferWriter<byte> output)
    {
        foreach (var (verb, name) in _names)
            RequestWriter.Write(output, verb, Encoding.Latin1.GetBytes(name));
        var (position, at) = (new byte[_position.Count * EntryBytes], 0);
        foreach (var (sender, count) in _position)
        {
            BinaryPrimitives.WriteUInt128BigEndian(position.AsSpan(at), new(sender, count));
            at += EntryBytes;
        }
        RequestWriter.Write(output, "KVLISTEN", position);
    }

    private static ReadOnlySpan<byte> Item(ReadOnlySpan<byte> value, int index)
    {
        var rest = value[(value.IndexOf((byte)'\n') + 1)..];
        for (; index > 0; index--)
            rest = rest[default(RespScanner).Scan(rest)..];
        return rest[(rest.IndexOf((byte)'\n') + 1)..default(RespScanner).Scan(rest)] is [.. var item, _, _] ? item : [];
    }

    private void Confirm(string verb, string name)
    {
        var subscribes = verb.Replace("unsub", "sub", StringComparison.Ordinal);
        _isTooLarge |= _bytes > MaxBytes;
        if (verb != subscribes && _names.Remove((subscribes, name)))
            _bytes -= name.Length + NameBytes;
        else if (verb == subscribes && !_isTooLarge && _names.Add((verb, name)))
            _bytes += name.Length + NameBytes;
        if (!IsSubscribed)
            Clear();
    }

    // Sender 0 has the node. Each other count only grows, although the next node may lag.
    private void Advance(ReadOnlySpan<byte> entries)
    {
        for (; entries.Length >= EntryBytes; entries = entries[EntryBytes..])
        {
            var sender = BinaryPrimitives.ReadUInt64BigEndian(entries);
            var count = BinaryPrimitives.ReadUInt64BigEndian(entries[8..]);
            _position[sender] = sender == 0 ? count : Math.Max(count, _position.GetValueOrDefault(sender));
        }
    }
}
