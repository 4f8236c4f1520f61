using System.Runtime.InteropServices;

namespace KvStore.Scripting.Native;

/// <summary>
/// The functions of the C API of Lua 5.4 that are used here, from the library that the package KeraLua brings. The
/// package's own wrapper is not used: it copies every string, and its errors jump over frames of managed code, which
/// .NET forbids.
/// <para>
/// Those that neither allocate nor run Lua are called without telling the garbage collector. All others may call <see
/// cref="LuaMemory"/>, and so managed code.
/// </para>
/// </summary>
internal static unsafe partial class LuaApi
{
    /// <summary>Where references lie.</summary>
    public const int Registry = -1_001_000;

    /// <summary>The place in the registry of the table that chunks see as their globals.</summary>
    public const int GlobalsReference = 2;

    /// <summary>The status of a call that ran out of memory.</summary>
    public const int OutOfMemory = 4;

    /// <summary>Has <see cref="Collect"/> collect all garbage at once.</summary>
    public const int CollectAll = 2;

    /// <summary>Calls a hook when a function returns.</summary>
    public const int OnReturn = 1 << 1;

    /// <summary>Calls a hook after a number of instructions.</summary>
    public const int OnCount = 1 << 3;

    private const string Library = "lua54";

    /// <summary>
    /// The address of <c>lua_error</c>, which raises the value on top of the stack. It is only ever called by Lua
    /// itself, as a hook.
    /// </summary>
    public static nint Raise { get; } = Export("lua_error");

    [LibraryImport(Library, EntryPoint = "lua_newstate")]
    public static partial nint NewState(
        delegate* unmanaged[Cdecl]<LuaMemory*, void*, nuint, nuint, void*> allocate, LuaMemory* memory);

    [LibraryImport(Library, EntryPoint = "lua_close")]
    public static partial void Close(nint state);

    [LibraryImport(Library, EntryPoint = "luaL_requiref")]
    public static partial void Require(nint state, byte* name, nint open, int isGlobal);

    [LibraryImport(Library, EntryPoint = "lua_load")]
    public static partial int Load(
        nint state,
        delegate* unmanaged[Cdecl]<nint, SourceReader*, nuint*, byte*> read,
        SourceReader* reader,
        byte* name,
        byte* mode);

    [LibraryImport(Library, EntryPoint = "lua_pcallk")]
    public static partial int Call(
        nint state, int arguments, int results, int handler, nint context, nint continuation);

    [LibraryImport(Library, EntryPoint = "lua_gc")]
    public static partial int Collect(nint state, int what);

    [LibraryImport(Library, EntryPoint = "luaL_ref")]
    public static partial int Reference(nint state, int table);

    [LibraryImport(Library, EntryPoint = "luaL_unref")]
    public static partial void Release(nint state, int table, int reference);

    [LibraryImport(Library, EntryPoint = "luaL_where")]
    public static partial void PushPlace(nint state, int level);

    [LibraryImport(Library, EntryPoint = "lua_checkstack")]
    public static partial int EnsureRoom(nint state, int values);

    [LibraryImport(Library, EntryPoint = "lua_pushlstring")]
    public static partial byte* PushBytes(nint state, byte* bytes, nuint length);

    [LibraryImport(Library, EntryPoint = "lua_pushcclosure")]
    public static partial void PushFunction(nint state, delegate* unmanaged[Cdecl]<nint, int> function, int upvalues);

    [LibraryImport(Library, EntryPoint = "lua_createtable")]
    public static partial void PushTable(nint state, int values, int fields);

    [LibraryImport(Library, EntryPoint = "lua_rawset")]
    public static partial void RawSet(nint state, int table);

    [LibraryImport(Library, EntryPoint = "lua_rawseti")]
    public static partial void RawSetAt(nint state, int table, long index);

    [SuppressGCTransition]
    [LibraryImport(Library, EntryPoint = "lua_gettop")]
    public static partial int Top(nint state);

    [SuppressGCTransition]
    [LibraryImport(Library, EntryPoint = "lua_settop")]
    public static partial void SetTop(nint state, int index);

    [SuppressGCTransition]
    [LibraryImport(Library, EntryPoint = "lua_pushvalue")]
    public static partial void PushCopy(nint state, int index);

    [SuppressGCTransition]
    [LibraryImport(Library, EntryPoint = "lua_rotate")]
    public static partial void Rotate(nint state, int index, int by);

    [SuppressGCTransition]
    [LibraryImport(Library, EntryPoint = "lua_pushnil")]
    public static partial void PushNil(nint state);

    [SuppressGCTransition]
    [LibraryImport(Library, EntryPoint = "lua_pushboolean")]
    public static partial void PushBoolean(nint state, int value);

    [SuppressGCTransition]
    [LibraryImport(Library, EntryPoint = "lua_pushinteger")]
    public static partial void PushInteger(nint state, long value);

    [SuppressGCTransition]
    [LibraryImport(Library, EntryPoint = "lua_pushnumber")]
    public static partial void PushNumber(nint state, double value);

    [SuppressGCTransition]
    [LibraryImport(Library, EntryPoint = "lua_pushlightuserdata")]
    public static partial void PushPointer(nint state, nint pointer);

    [SuppressGCTransition]
    [LibraryImport(Library, EntryPoint = "lua_pushthread")]
    public static partial int PushThread(nint state);

    [SuppressGCTransition]
    [LibraryImport(Library, EntryPoint = "lua_tothread")]
    public static partial nint ToThread(nint state, int index);

    [SuppressGCTransition]
    [LibraryImport(Library, EntryPoint = "lua_type")]
    public static partial LuaType TypeOf(nint state, int index);

    [SuppressGCTransition]
    [LibraryImport(Library, EntryPoint = "lua_isinteger")]
    public static partial int IsInteger(nint state, int index);

    [SuppressGCTransition]
    [LibraryImport(Library, EntryPoint = "lua_toboolean")]
    public static partial int ToBoolean(nint state, int index);

    [SuppressGCTransition]
    [LibraryImport(Library, EntryPoint = "lua_tointegerx")]
    public static partial long ToInteger(nint state, int index, int* isNumber);

    [SuppressGCTransition]
    [LibraryImport(Library, EntryPoint = "lua_tonumberx")]
    public static partial double ToNumber(nint state, int index, int* isNumber);

    /// <summary>Only for what is a string already: a number would be turned into one, which allocates.</summary>
    [SuppressGCTransition]
    [LibraryImport(Library, EntryPoint = "lua_tolstring")]
    public static partial byte* ToBytes(nint state, int index, nuint* length);

    [SuppressGCTransition]
    [LibraryImport(Library, EntryPoint = "lua_rawget")]
    public static partial LuaType RawGet(nint state, int table);

    [SuppressGCTransition]
    [LibraryImport(Library, EntryPoint = "lua_rawlen")]
    public static partial long RawLength(nint state, int index);

    [SuppressGCTransition]
    [LibraryImport(Library, EntryPoint = "lua_rawequal")]
    public static partial int RawEqual(nint state, int left, int right);

    [SuppressGCTransition]
    [LibraryImport(Library, EntryPoint = "lua_getmetatable")]
    public static partial int PushMetatable(nint state, int index);

    [SuppressGCTransition]
    [LibraryImport(Library, EntryPoint = "lua_setmetatable")]
    public static partial void SetMetatable(nint state, int index);

    [SuppressGCTransition]
    [LibraryImport(Library, EntryPoint = "lua_rawgeti")]
    public static partial LuaType RawGetAt(nint state, int table, long index);

    [SuppressGCTransition]
    [LibraryImport(Library, EntryPoint = "lua_next")]
    public static partial int Next(nint state, int table);

    [SuppressGCTransition]
    [LibraryImport(Library, EntryPoint = "lua_sethook")]
    public static partial void SetHook(nint state, nint hook, int mask, int count);

    /// <summary>The address of an exported function, for Lua to call.</summary>
    public static nint Export(string name) =>
        NativeLibrary.GetExport(NativeLibrary.Load(Library, typeof(LuaApi).Assembly, searchPath: null), name);
}
