using KvStore.Scripting.Native;

namespace KvStore.Scripting.Json;

/// <summary>
/// A metatable with <c>__is_cjson_array</c> makes a table an array even if it is empty. Lua sees only a proxy of a
/// script's metatable, which has the latter in its field <c>own</c> (see Metatables.lua).
/// </summary>
internal sealed class ArrayMark
{
    // A reference to the proxy that decoded arrays share.
    private int _proxy;

    /// <summary>Takes that proxy as the one argument.</summary>
    public int Define(LuaStack stack)
    {
        _proxy = stack.TakeReference();
        return 0;
    }

    /// <summary>Marks the table on top.</summary>
    public void Apply(LuaStack stack)
    {
        stack.PushReference(_proxy);
        LuaApi.SetMetatable(stack.State, -2);
    }

    /// <summary>Whether the table on top is marked. It needs room for four values.</summary>
    public bool IsOnTop(LuaStack stack)
    {
        if (LuaApi.PushMetatable(stack.State, -1) == 0)
            return false;
        var table = stack.Top - 1;
        var isMarked = stack.PushField(-1, "own"u8) == LuaType.Table && (HasField(stack) || IsShared(stack));
        stack.Cut(table);
        return isMarked;
    }

    private static bool HasField(LuaStack stack)
    {
        stack.PushField(-1, "__is_cjson_array"u8);
        var isSet = stack.IsTrue(-1);
        stack.Pop();
        return isSet;
    }

    // The shared metatable is a read-only view, which has no raw fields.
    private bool IsShared(LuaStack stack)
    {
        stack.PushReference(_proxy);
        stack.PushField(-1, "own"u8);
        return LuaApi.RawEqual(stack.State, -1, -3) != 0;
    }
}
