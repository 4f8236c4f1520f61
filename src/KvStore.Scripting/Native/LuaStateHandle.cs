using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace KvStore.Scripting.Native;

/// <summary>Owns a Lua state and its memory, and knows the machine that it belongs to.</summary>
internal sealed unsafe class LuaStateHandle : SafeHandleZeroOrMinusOneIsInvalid
{
    private readonly GCHandle _machine;

    /// <summary>Creates an empty state.</summary>
    public LuaStateHandle(LuaMachine machine)
        : base(ownsHandle: true)
    {
        Memory = LuaMemory.Create();
        SetHandle(LuaApi.NewState(&LuaMemory.Allocate, Memory));
        if (IsInvalid)
            throw new InvalidOperationException("There is no memory for a Lua state.");
        // Weak, so that a machine that is dropped is collected.
        _machine = GCHandle.Alloc(machine, GCHandleType.Weak);
        *WordOf(handle) = GCHandle.ToIntPtr(_machine);
    }

    /// <summary>What the state has allocated.</summary>
    public LuaMemory* Memory { get; }

    /// <summary>The machine of a state, or of one of its coroutines.</summary>
    public static LuaMachine MachineOf(nint state) => (LuaMachine)GCHandle.FromIntPtr(*WordOf(state)).Target!;

    /// <inheritdoc/>
    protected override bool ReleaseHandle()
    {
        LuaApi.Close(handle);
        Memory->Blocks.Clear();
        NativeMemory.Free(Memory);
        _machine.Free();
        return true;
    }

    // Lua leaves the word before a state to its host, and copies it to every coroutine.
    private static nint* WordOf(nint state) => (nint*)state - 1;
}
