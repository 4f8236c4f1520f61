using Google.Protobuf;

namespace KvStore.Engine.Transport;

/// <summary>Walks the fields of a protobuf message without copying them, which the library's readers would.</summary>
internal ref struct ProtobufFields(ReadOnlySpan<byte> message)
{
    private const int MaxVarintBytes = 10;

    private ReadOnlySpan<byte> _rest = message;

    /// <summary>True when the walk has ended at something that is no field, or at a group.</summary>
    public bool IsMalformed { get; private set; }

    /// <summary>The bytes of a message's first field with that number; empty if it has none.</summary>
    public static ReadOnlySpan<byte> Find(ReadOnlySpan<byte> message, int number)
    {
        new ProtobufFields(message).TryFind(number, WireFormat.WireType.LengthDelimited, out var field);
        return field;
    }

    /// <summary>The same for an integer; 0 if it has none.</summary>
    public static ulong FindNumber(ReadOnlySpan<byte> message, int number) =>
        new ProtobufFields(message).TryFind(number, WireFormat.WireType.Varint, out var field)
            ? new ProtobufFields(field).ReadVarint()
            : 0;

    /// <summary>Advances to the next field with that number and wire type; false at the end.</summary>
    public bool TryFind(int number, WireFormat.WireType type, out ReadOnlySpan<byte> value)
    {
        value = default;
        while (!_rest.IsEmpty && !IsMalformed)
        {
            var tag = (uint)ReadVarint();
            var length = WireFormat.GetTagWireType(tag) switch
            {
                WireFormat.WireType.Varint => VarintLength(),
                WireFormat.WireType.Fixed32 => 4UL,
                WireFormat.WireType.Fixed64 => 8UL,
                WireFormat.WireType.LengthDelimited => ReadVarint(),
                _ => ulong.MaxValue,
            };
            IsMalformed |= length > (ulong)_rest.Length;
            if (IsMalformed)
                break;
            var field = _rest[..(int)length];
            _rest = _rest[(int)length..];
            if (tag != WireFormat.MakeTag(number, type))
                continue;
            value = field;
            return true;
        }
        return false;
    }

    private readonly ulong VarintLength() =>
        _rest.IndexOfAnyInRange((byte)0, (byte)0x7F) is >= 0 and < MaxVarintBytes and var last
            ? (ulong)last + 1
            : ulong.MaxValue;

    private ulong ReadVarint()
    {
        var value = 0UL;
        for (var shift = 0; shift < 64 && !_rest.IsEmpty; shift += 7)
        {
            var group = _rest[0];
            _rest = _rest[1..];
            value |= (ulong)(group & 0x7F) << shift;
            if (group < 0x80)
                return value;
        }
        IsMalformed = true;
        return 0;
    }
}
