using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using KvStore.Scripting.Native;

namespace KvStore.Scripting.MessagePack;

/// <summary>
/// Pushes the values of MessagePack bytes, which must lie under them on the stack. The first byte of a value says:
/// <code>
/// 00-7F, E0-FF  the integer itself        C0 nil, C2 false, C3 true
/// 80-8F  a map of up to 15 pairs          C4-C6, D9-DB  a string, after a length of 1, 2 or 4 bytes
/// 90-9F  an array of up to 15 values      CA, CB  a float;  CC-CF  unsigned, D0-D3  signed, of 1 to 8 bytes
/// A0-BF  a string of up to 31 bytes       DC, DD  an array;  DE, DF  a map, after a count of 2 or 4 bytes
/// </code>
/// </summary>
internal ref struct MessagePackDecoder(LuaStack stack, ReadOnlySpan<byte> data, LuaMachine machine)
{
    private const int ValuesBetweenChecks = 256;

    /// <summary>A count is only a claim, so larger tables grow as their values come.</summary>
    private const int MaxReservedValues = 64;

    /// <summary>A table, a key and a value, and the message of an error.</summary>
    private const int RoomForValue = 4;

    private ReadOnlySpan<byte> _rest = data;
    private int _values;

    public readonly int BytesLeft => _rest.Length;

    /// <summary>Pushes the next value.</summary>
    /// <exception cref="LuaException">The bytes are malformed, or the script is out of memory.</exception>
    public void PushValue()
    {
        stack.MakeRoom(RoomForValue);
        Read();
    }

    private void Read()
    {
        if (++_values % ValuesBetweenChecks == 0)
        {
            machine.CheckTime();
            machine.CheckMemory();
        }
        var kind = Take(1)[0];
        switch (kind)
        {
            case < 0x80 or >= 0xE0:
                stack.Push((long)(sbyte)kind);
                break;
            case < 0x90:
                ReadMap(kind & 0x0F);
                break;
            case < 0xA0:
                ReadArray(kind & 0x0F);
                break;
            case < 0xC0:
                stack.Push(Take(kind & 0x1F));
                break;
            case 0xC0:
                stack.PushNil();
                break;
            case 0xC2 or 0xC3:
                stack.Push(kind == 0xC3);
                break;
            case >= 0xC4 and <= 0xC6:
                ReadString(TakeLength(1 << (kind - 0xC4)));
                break;
            case >= 0xD9 and <= 0xDB:
                ReadString(TakeLength(1 << (kind - 0xD9)));
                break;
            case 0xDC or 0xDD:
                ReadArray(TakeLength(2 << (kind - 0xDC)));
                break;
            case 0xDE or 0xDF:
                ReadMap(TakeLength(2 << (kind - 0xDE)));
                break;
            default:
                stack.Push(ReadNumber(kind));
                break;
        }
    }

    // As a floating point number, since integers wrap where Lua 5.1 rounds.
    private double ReadNumber(byte kind) => kind switch
    {
        0xCA => BinaryPrimitives.ReadSingleBigEndian(Take(4)),
        0xCB => BinaryPrimitives.ReadDoubleBigEndian(Take(8)),
        >= 0xCC and <= 0xCE => TakeLength(1 << (kind - 0xCC)),
        0xD0 => (sbyte)Take(1)[0],
        0xD1 => BinaryPrimitives.ReadInt16BigEndian(Take(2)),
        0xD2 => BinaryPrimitives.ReadInt32BigEndian(Take(4)),
        // Redis takes the largest unsigned integers for negative ones.
        0xCF or 0xD3 => BinaryPrimitives.ReadInt64BigEndian(Take(8)),
        _ => throw new LuaException("Bad data format in input."),
    };

    private void ReadString(long length)
    {
        var bytes = Take(length);
        machine.CheckMemory(length);
        stack.Push(bytes);
    }

    private void ReadArray(long count)
    {
        Descend();
        stack.PushTable((int)Math.Min(count, MaxReservedValues), 0);
        for (var i = 1L; i <= count; i++)
        {
            Read();
            stack.SetAt(i);
        }
    }

    private void ReadMap(long count)
    {
        Descend();
        stack.PushTable(0, (int)Math.Min(count, MaxReservedValues));
        for (var i = 0L; i < count; i++)
        {
            Read();
            // Lua would raise this itself, over frames of managed code.
            if (stack.TypeAt(-1) == LuaType.Number && double.IsNaN(stack.NumberAt(-1)))
                throw new LuaException("table index is NaN");
            Read();
            stack.SetPair();
        }
    }

    private readonly void Descend()
    {
        if (!RuntimeHelpers.TryEnsureSufficientExecutionStack())
            throw new LuaException("stack overflow");
        stack.MakeRoom(RoomForValue);
    }

    private long TakeLength(int sizeBytes)
    {
        var length = 0L;
        foreach (var part in Take(sizeBytes))
            length = (length << 8) | part;
        return length;
    }

    private ReadOnlySpan<byte> Take(long count)
    {
        if (count > _rest.Length)
            throw new LuaException("Missing bytes in input.");
        var taken = _rest[..(int)count];
        _rest = _rest[(int)count..];
        return taken;
    }
}
