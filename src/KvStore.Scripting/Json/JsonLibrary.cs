using KvStore.Scripting.Native;

namespace KvStore.Scripting.Json;

/// <summary>The library <c>cjson</c> of scripts, as lua-cjson 2.1.0 has it.</summary>
internal sealed class JsonLibrary
{
    // The stack of the thread ends what the settings would allow.
    private const int MaxDepth = 1000;

    private readonly LuaMachine _machine;
    private readonly JsonSettings _settings = new();
    private readonly JsonEncoder _encoder;
    private readonly Action _check;

    /// <summary>Creates the library of one machine.</summary>
    public JsonLibrary(LuaMachine machine)
    {
        _machine = machine;
        _encoder = new JsonEncoder(_settings, ArrayMark, machine);
        _check = () =>
        {
            machine.CheckTime();
            machine.CheckMemory();
        };
    }

    /// <summary>The sandbox defines it before any script runs.</summary>
    public ArrayMark ArrayMark { get; } = new();

    /// <summary>Pushes its table.</summary>
    public void Push()
    {
        var stack = _machine.Stack;
        stack.PushTable(0, 13);
        Add("encode"u8, _encoder.Encode);
        Add("decode"u8, Decode);
        Add("encode_max_depth"u8, EncodeMaxDepth);
        Add("decode_max_depth"u8, DecodeMaxDepth);
        Add("encode_number_precision"u8, NumberPrecision);
        Add("encode_keep_buffer"u8, KeepBuffer);
        Add("encode_invalid_numbers"u8, EncodeInvalidNumbers);
        Add("decode_invalid_numbers"u8, DecodeInvalidNumbers);
        Add("decode_array_with_array_mt"u8, MarkDecodedArrays);
        Add("encode_sparse_array"u8, SparseArray);
        LuaApi.PushPointer(stack.State, 0);
        stack.SetField("null"u8);
        stack.Push("cjson"u8);
        stack.SetField("_NAME"u8);
        stack.Push("2.1.0"u8);
        stack.SetField("_VERSION"u8);
    }

    private static LuaException BadArgument(int index, string function, string reason) =>
        new($"bad argument #{index} to '{function}' ({reason})");

    private static int Integer(LuaStack stack, int index, string function, int least, int most) =>
        stack.TryInteger(index, out var value) && value >= least && value <= most
            ? (int)value
            : throw BadArgument(index, function, $"expected integer between {least} and {most}");

    private static int Depth(LuaStack stack, string function, int current) =>
        stack.TypeAt(1) > LuaType.Nil ? Math.Min(Integer(stack, 1, function, 1, int.MaxValue), MaxDepth) : current;

    // True, false, or the words "on" and "off".
    private static bool Switch(LuaStack stack, int index, bool current) => stack.TypeAt(index) switch
    {
        LuaType.None or LuaType.Nil => current,
        LuaType.String => stack.BytesAt(index).SequenceEqual("on"u8),
        _ => stack.IsTrue(index),
    };

    private void Add(ReadOnlySpan<byte> name, LuaFunction function)
    {
        _machine.PushFunction(function);
        _machine.Stack.SetField(name);
    }

    private int Decode(LuaStack stack)
    {
        if (stack.Top != 1)
            throw BadArgument(1, "decode", "expected 1 argument");
        if (stack.TypeAt(1) == LuaType.Number)
            return 1;
        if (stack.TypeAt(1) != LuaType.String)
            throw BadArgument(1, "decode", "string expected");
        new JsonDecoder(stack, stack.BytesAt(1), _settings, _check).Decode();
        return 1;
    }

    private int EncodeMaxDepth(LuaStack stack)
    {
        _settings.EncodeMaxDepth = Depth(stack, "encode_max_depth", _settings.EncodeMaxDepth);
        stack.Push((long)_settings.EncodeMaxDepth);
        return 1;
    }

    private int DecodeMaxDepth(LuaStack stack)
    {
        _settings.DecodeMaxDepth = Depth(stack, "decode_max_depth", _settings.DecodeMaxDepth);
        stack.Push((long)_settings.DecodeMaxDepth);
        return 1;
    }

    private int NumberPrecision(LuaStack stack)
    {
        if (stack.TypeAt(1) > LuaType.Nil)
            _settings.NumberPrecision = Integer(stack, 1, "encode_number_precision", 1, 16);
        stack.Push((long)_settings.NumberPrecision);
        return 1;
    }

    private int KeepBuffer(LuaStack stack)
    {
        _settings.KeepsBuffer = Switch(stack, 1, _settings.KeepsBuffer);
        stack.Push(_settings.KeepsBuffer);
        return 1;
    }

    private int EncodeInvalidNumbers(LuaStack stack)
    {
        var isNull = stack.TypeAt(1) == LuaType.String && stack.BytesAt(1).SequenceEqual("null"u8);
        if (isNull)
            _settings.EncodeInvalidNumbers = InvalidNumbers.Null;
        else if (stack.TypeAt(1) > LuaType.Nil)
            _settings.EncodeInvalidNumbers = Switch(stack, 1, current: false) ? InvalidNumbers.On : InvalidNumbers.Off;
        if (_settings.EncodeInvalidNumbers == InvalidNumbers.Null)
            stack.Push("null"u8);
        else
            stack.Push(_settings.EncodeInvalidNumbers == InvalidNumbers.On);
        return 1;
    }

    private int DecodeInvalidNumbers(LuaStack stack)
    {
        _settings.DecodesInvalidNumbers = Switch(stack, 1, _settings.DecodesInvalidNumbers);
        stack.Push(_settings.DecodesInvalidNumbers);
        return 1;
    }

    private int MarkDecodedArrays(LuaStack stack)
    {
        var isOn = Switch(stack, 1, _settings.DecodedArrayMark is not null);
        _settings.DecodedArrayMark = isOn ? ArrayMark : null;
        stack.Push(isOn);
        return 1;
    }

    private int SparseArray(LuaStack stack)
    {
        _settings.ConvertsSparseLists = Switch(stack, 1, _settings.ConvertsSparseLists);
        if (stack.TypeAt(2) > LuaType.Nil)
            _settings.SparseRatio = Integer(stack, 2, "encode_sparse_array", 0, int.MaxValue);
        if (stack.TypeAt(3) > LuaType.Nil)
            _settings.SparseSafeLength = Integer(stack, 3, "encode_sparse_array", 0, int.MaxValue);
        stack.Push(_settings.ConvertsSparseLists);
        stack.Push((long)_settings.SparseRatio);
        stack.Push((long)_settings.SparseSafeLength);
        return 3;
    }
}
