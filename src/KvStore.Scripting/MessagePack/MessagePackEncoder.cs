using System.Buffers;
using System.Buffers.Binary;
using KvStore.Scripting.Native;

namespace KvStore.Scripting.MessagePack;

/// <summary>
/// <c>cmsgpack.pack</c>. A table with the keys 1 to n is an array, and any other a map. Each value takes its shortest
/// form; <see cref="MessagePackDecoder"/> has the format.
/// </summary>
internal sealed class MessagePackEncoder(LuaMachine machine)
{
    /// <summary>A deeper table is written as nil, which also ends cycles.</summary>
    private const int MaxDepth = 16;

    private const int RetainedBytes = 64 * 1024;
    private const int BytesBetweenChecks = 256 * 1024;
    private const byte Nil = 0xC0;

    private ArrayBufferWriter<byte> _output = new(256);
    private int _checkedBytes;

    /// <summary>Returns the bytes of all arguments, one after another.</summary>
    public int Pack(LuaStack stack)
    {
        var count = stack.Top;
        if (count == 0)
            throw new LuaException("bad argument #0 to 'pack' (MessagePack pack needs input.)");
        _output.ResetWrittenCount();
        _checkedBytes = 0;
        try
        {
            for (var index = 1; index <= count; index++)
                Write(stack, index, depth: 0);
            stack.Push(_output.WrittenSpan);
            return 1;
        }
        finally
        {
            if (_output.Capacity > RetainedBytes)
                _output = new(256);
        }
    }

    private static (long Pairs, bool IsArray) Measure(LuaStack stack, int table)
    {
        var (pairs, greatest) = (0L, 0L);
        for (stack.PushNil(); stack.Next(table); pairs++)
        {
            stack.Pop();
            var key = stack.IsInteger(-1) && stack.TryInteger(-1, out var index) && index > 0 ? index : long.MaxValue;
            greatest = Math.Max(greatest, key);
        }
        return (pairs, greatest == pairs);
    }

    private void Write(LuaStack stack, int index, int depth)
    {
        switch (stack.TypeAt(index))
        {
            case LuaType.String:
                WriteString(stack.BytesAt(index));
                break;
            case LuaType.Number when stack.TryInteger(index, out var integer):
                WriteInteger(integer);
                break;
            case LuaType.Number:
                WriteFloat(stack.NumberAt(index));
                break;
            case LuaType.Boolean:
                WriteHead(stack.IsTrue(index) ? 0xC3 : 0xC2);
                break;
            case LuaType.Table when depth < MaxDepth:
                WriteTable(stack, index, depth + 1);
                break;
            default:
                WriteHead(Nil);
                break;
        }
    }

    private void WriteTable(LuaStack stack, int table, int depth)
    {
        machine.CheckTime();
        stack.MakeRoom(3);
        var (pairs, isArray) = Measure(stack, table);
        if (pairs < 0x10)
            WriteHead((isArray ? 0x90 : 0x80) | (int)pairs);
        else if (pairs <= ushort.MaxValue)
            WriteHead(isArray ? 0xDC : 0xDE, pairs, sizeBytes: 2);
        else
            WriteHead(isArray ? 0xDD : 0xDF, pairs, sizeBytes: 4);
        if (isArray)
        {
            for (var i = 1L; i <= pairs; i++, stack.Pop())
            {
                stack.PushAt(table, i);
                Write(stack, stack.Top, depth);
            }
            return;
        }
        for (stack.PushNil(); stack.Next(table); stack.Pop())
        {
            Write(stack, stack.Top - 1, depth);
            Write(stack, stack.Top, depth);
        }
    }

    private void WriteInteger(long value)
    {
        var (kind, sizeBytes) = value switch
        {
            >= -0x20 and < 0x80 => ((int)value, 0),
            > uint.MaxValue => (0xCF, 8),
            > ushort.MaxValue => (0xCE, 4),
            > byte.MaxValue => (0xCD, 2),
            > 0 => (0xCC, 1),
            >= sbyte.MinValue => (0xD0, 1),
            >= short.MinValue => (0xD1, 2),
            >= int.MinValue => (0xD2, 4),
            _ => (0xD3, 8),
        };
        WriteHead(kind, value, sizeBytes);
    }

    private void WriteFloat(double value)
    {
        var isExactAsSingle = !double.IsNaN(value) && value.Equals((float)value);
        if (isExactAsSingle)
            WriteHead(0xCA, BitConverter.SingleToInt32Bits((float)value), sizeBytes: 4);
        else
            WriteHead(0xCB, BitConverter.DoubleToInt64Bits(value), sizeBytes: 8);
    }

    private void WriteString(ReadOnlySpan<byte> text)
    {
        var (kind, sizeBytes) = text.Length switch
        {
            < 0x20 => (0xA0 | text.Length, 0),
            <= byte.MaxValue => (0xD9, 1),
            <= ushort.MaxValue => (0xDA, 2),
            _ => (0xDB, 4),
        };
        WriteHead(kind, text.Length, sizeBytes);
        Append(text);
    }

    // The first byte of a value, and the lowest bytes of a number.
    private void WriteHead(int kind, long number = 0, int sizeBytes = 0)
    {
        Span<byte> bytes = stackalloc byte[1 + sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes[1..], number);
        var head = bytes[(sizeof(long) - sizeBytes)..];
        head[0] = (byte)kind;
        Append(head);
    }

    // Tables that hold each other, or one string, many times make an output of any length.
    private void Append(ReadOnlySpan<byte> bytes)
    {
        if (_output.WrittenCount - _checkedBytes + (long)bytes.Length > BytesBetweenChecks)
        {
            machine.CheckTime();
            machine.CheckMemory(_output.WrittenCount + (long)bytes.Length);
            _checkedBytes = _output.WrittenCount;
        }
        _output.Write(bytes);
    }
}
