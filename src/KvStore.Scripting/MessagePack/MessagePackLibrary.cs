using KvStore.Scripting.Native;

namespace KvStore.Scripting.MessagePack;

/// <summary>The library <c>cmsgpack</c> of scripts, as lua-cmsgpack 0.4.0 has it.</summary>
internal sealed class MessagePackLibrary(LuaMachine machine)
{
    private readonly MessagePackEncoder _encoder = new(machine);

    /// <summary>Pushes its table.</summary>
    public void Push()
    {
        var stack = machine.Stack;
        stack.PushTable(0, 6);
        Add("pack"u8, _encoder.Pack);
        Add("unpack"u8, stack => Unpack(stack, limit: long.MaxValue, offset: 0).Count);
        Add("unpack_one"u8, stack => UnpackFrom(stack, limit: 1, OffsetAt(stack, 2)));
        Add("unpack_limit"u8, stack => UnpackFrom(stack, LimitAt(stack, 2), OffsetAt(stack, 3)));
        stack.Push("cmsgpack"u8);
        stack.SetField("_NAME"u8);
        stack.Push("lua-cmsgpack 0.4.0"u8);
        stack.SetField("_VERSION"u8);
    }

    private static long OffsetAt(LuaStack stack, int index) => stack.TryInteger(index, out var offset) ? offset : 0;

    private static long LimitAt(LuaStack stack, int index) => stack.TryInteger(index, out var limit)
        ? limit
        : throw new LuaException($"bad argument #{index} (number expected, got {stack.TypeAt(index).Name()})");

    private void Add(ReadOnlySpan<byte> name, LuaFunction function)
    {
        machine.PushFunction(function);
        machine.Stack.SetField(name);
    }

    // The first result is the offset of the next value, or -1 at the end.
    private int UnpackFrom(LuaStack stack, long limit, long offset)
    {
        var (count, next) = Unpack(stack, limit, offset);
        stack.MakeRoom(1);
        stack.Push(next);
        LuaApi.Rotate(stack.State, -count - 1, 1);
        return count + 1;
    }

    private (int Count, long Next) Unpack(LuaStack stack, long limit, long offset)
    {
        if (stack.TypeAt(1) != LuaType.String)
            throw new LuaException($"bad argument #1 (string expected, got {stack.TypeAt(1).Name()})");
        var data = stack.BytesAt(1);
        if (offset < 0 || limit < 0)
            throw new LuaException($"Invalid request to unpack with offset of {offset} and limit of {limit}.");
        if (offset > data.Length)
            throw new LuaException($"Start offset {offset} greater than input length {data.Length}.");
        var decoder = new MessagePackDecoder(stack, data[(int)offset..], machine);
        var count = 0;
        for (; decoder.BytesLeft > 0 && count < limit; count++)
            decoder.PushValue();
        return (count, decoder.BytesLeft == 0 ? -1 : data.Length - decoder.BytesLeft);
    }
}
