namespace KvStore.Scripting.Native;

/// <summary>What kind of value stands at a place of the stack, in Lua's own numbers.</summary>
internal enum LuaType
{
    /// <summary>There is no such place.</summary>
    None = -1,

    /// <summary>No value.</summary>
    Nil = 0,

    /// <summary>True or false.</summary>
    Boolean = 1,

    /// <summary>An address without a meaning for scripts.</summary>
    Pointer = 2,

    /// <summary>An integer or a floating point number.</summary>
    Number = 3,

    /// <summary>A byte string.</summary>
    String = 4,

    /// <summary>A table.</summary>
    Table = 5,

    /// <summary>A function, of a script or of the host.</summary>
    Function = 6,

    /// <summary>A coroutine.</summary>
    Thread = 8,
}

internal static class LuaTypes
{
    /// <summary>As Lua's <c>type</c> has it. A missing argument is nil.</summary>
    public static string Name(this LuaType type) => type switch
    {
        LuaType.None or LuaType.Nil => "nil",
        LuaType.Boolean => "boolean",
        LuaType.Number => "number",
        LuaType.String => "string",
        LuaType.Table => "table",
        LuaType.Function => "function",
        LuaType.Thread => "thread",
        _ => "userdata",
    };
}
