using System.Buffers;
using System.Globalization;
using System.Runtime.InteropServices;
using KvStore.Scripting.Native;
using KvStore.Scripting.Values;

namespace KvStore.Scripting.Json;

/// <summary>
/// <c>cjson.encode</c>. A table is an array when all its keys are positive integers, and an object otherwise, an empty
/// one too. The fields of an object come in the order of their bytes, so that equal tables give equal text on every
/// node; in Redis they come as they lie in memory.
/// </summary>
internal sealed unsafe class JsonEncoder(JsonSettings settings, ArrayMark mark, LuaMachine machine)
{
    // What stays for the next call.
    private const int RetainedBytes = 64 * 1024;

    // What is written in much less than a millisecond.
    private const int BytesBetweenChecks = 256 * 1024;

    private readonly List<FieldName> _names = [];
    private ArrayBufferWriter<byte> _output = new(256);
    private int _checkedBytes;

    /// <summary>Replaces the one argument by its text.</summary>
    public int Encode(LuaStack stack)
    {
        if (stack.Top != 1)
            throw new LuaException("bad argument #1 to 'encode' (expected 1 argument)");
        _names.Clear();
        _output.ResetWrittenCount();
        _checkedBytes = 0;
        try
        {
            Write(stack, 0);
            stack.Push(_output.WrittenSpan);
            return 1;
        }
        finally
        {
            if (_output.Capacity > RetainedBytes)
                _output = new ArrayBufferWriter<byte>(256);
        }
    }

    private static LuaException Refusal(LuaType type, string reason) =>
        new($"Cannot serialise {type.Name()}: {reason}");

    // Tables that hold each other, or one string, many times make a text of any length.
    private void Append(ReadOnlySpan<byte> text)
    {
        if (_output.WrittenCount - _checkedBytes + (long)text.Length > BytesBetweenChecks)
        {
            machine.CheckTime();
            machine.CheckMemory(_output.WrittenCount + (long)text.Length);
            _checkedBytes = _output.WrittenCount;
        }
        _output.Write(text);
    }

    // Writes the value on top.
    private void Write(LuaStack stack, int depth)
    {
        var type = stack.TypeAt(-1);
        switch (type)
        {
            case LuaType.String:
                WriteText(stack.BytesAt(-1));
                break;
            case LuaType.Number:
                WriteNumber(stack.NumberAt(-1));
                break;
            case LuaType.Boolean:
                Append(stack.IsTrue(-1) ? "true"u8 : "false"u8);
                break;
            case LuaType.Table:
                WriteTable(stack, depth + 1);
                break;
            case LuaType.Nil or LuaType.Pointer:
                // The only pointer that scripts have is cjson.null.
                Append("null"u8);
                break;
            default:
                throw Refusal(type, "type not supported");
        }
    }

    private void WriteTable(LuaStack stack, int depth)
    {
        if (depth > settings.EncodeMaxDepth || !stack.TryMakeRoom(4))
            throw new LuaException($"Cannot serialise, excessive nesting ({depth})");
        machine.CheckTime();
        var table = stack.Top;
        var isMarked = mark.IsOnTop(stack);
        var length = isMarked ? LuaApi.RawLength(stack.State, table) : ListLength(stack, table);
        if (length <= 0 && !isMarked)
        {
            WriteObject(stack, table, depth);
            return;
        }
        Append("["u8);
        for (var i = 1L; i <= length; i++)
        {
            if (i > 1)
                Append(","u8);
            stack.PushAt(table, i);
            Write(stack, depth);
            stack.Pop();
        }
        Append("]"u8);
    }

    // The greatest key when all are positive integers; −1 for an object.
    private long ListLength(LuaStack stack, int table)
    {
        var (greatest, count) = (0L, 0L);
        stack.PushNil();
        while (stack.Next(table))
        {
            stack.Pop();
            if (!stack.IsInteger(-1) || !stack.TryInteger(-1, out var key) || key < 1)
            {
                stack.Pop();
                return -1;
            }
            greatest = Math.Max(greatest, key);
            count++;
        }
        var isSparse = settings.SparseRatio > 0
            && greatest > count * settings.SparseRatio
            && greatest > settings.SparseSafeLength;
        if (!isSparse)
            return greatest;
        return settings.ConvertsSparseLists ? -1 : throw Refusal(LuaType.Table, "excessively sparse array");
    }

    private void WriteObject(LuaStack stack, int table, int depth)
    {
        var first = _names.Count;
        stack.PushNil();
        while (stack.Next(table))
        {
            stack.Pop();
            AddName(stack);
        }
        CollectionsMarshal.AsSpan(_names)[first..].Sort(static (a, b) => a.Bytes.SequenceCompareTo(b.Bytes));
        Append("{"u8);
        for (var i = first; i < _names.Count; i++)
        {
            if (i > first)
                Append(","u8);
            WriteField(stack, table, _names[i], depth);
        }
        Append("}"u8);
        _names.RemoveRange(first, _names.Count - first);
    }

    // The strings stay where they are: the table keeps them.
    private void AddName(LuaStack stack)
    {
        var type = stack.TypeAt(-1);
        if (type == LuaType.Number)
        {
            _names.Add(new FieldName(0, -1, stack.NumberAt(-1)));
            return;
        }
        if (type != LuaType.String)
            throw Refusal(type, "table key must be a number or string");
        var name = stack.BytesAt(-1);
        fixed (byte* bytes = name)
            _names.Add(new FieldName((nint)bytes, name.Length, 0));
    }

    private void WriteField(LuaStack stack, int table, FieldName name, int depth)
    {
        if (name.IsText)
        {
            WriteText(name.Bytes);
            stack.PushField(table, name.Bytes);
        }
        else
        {
            Append("\""u8);
            WriteNumber(name.Number);
            Append("\""u8);
            stack.Push(name.Number);
            LuaApi.RawGet(stack.State, table);
        }
        Append(":"u8);
        Write(stack, depth);
        stack.Pop();
    }

    private void WriteNumber(double value)
    {
        if (double.IsFinite(value))
        {
            Span<byte> digits = stackalloc byte[LuaNumber.MaxLength];
            Append(digits[..LuaNumber.Write(digits, value, settings.NumberPrecision)]);
            return;
        }
        if (settings.EncodeInvalidNumbers == InvalidNumbers.Off)
            throw Refusal(LuaType.Number, "must not be NaN or Inf");
        if (settings.EncodeInvalidNumbers == InvalidNumbers.Null)
            Append("null"u8);
        else
            Append(double.IsNaN(value) ? "nan"u8 : value > 0 ? "inf"u8 : "-inf"u8);
    }

    private void WriteText(ReadOnlySpan<byte> text)
    {
        Append("\""u8);
        while (text.IndexOfAny(JsonText.Escaped) is >= 0 and var plain)
        {
            Append(text[..plain]);
            WriteEscape(text[plain]);
            text = text[(plain + 1)..];
        }
        Append(text);
        Append("\""u8);
    }

    private void WriteEscape(byte value)
    {
        var letter = JsonText.LetterOf(value);
        if (letter != 0)
        {
            Append([(byte)'\\', letter]);
            return;
        }
        Span<byte> digits = stackalloc byte[2];
        value.TryFormat(digits, out _, "x2", CultureInfo.InvariantCulture);
        Append("\\u00"u8);
        Append(digits);
    }

    /// <summary>A key: a string in Lua's memory, or a number.</summary>
    private readonly record struct FieldName(nint Address, int Length, double Number)
    {
        public bool IsText => Length >= 0;

        public ReadOnlySpan<byte> Bytes => new((void*)Address, Math.Max(Length, 0));
    }
}
