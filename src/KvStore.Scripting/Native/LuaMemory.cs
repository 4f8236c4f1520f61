using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace KvStore.Scripting.Native;

/// <summary>
/// What one Lua state has allocated, and may. It lies outside the collected heap, where Lua's calls find it by its
/// address. Lua answers a refusal with a full collection, and raises "not enough memory" when that did not help.
/// </summary>
internal unsafe struct LuaMemory
{
    /// <summary>When the running script next reads the clock.</summary>
    public CheckInterval Interval;

    /// <summary>Where the memory comes from.</summary>
    public BlockCache Blocks;

    /// <summary>Bytes in use.</summary>
    public long Used { get; private set; }

    /// <summary>Like <see cref="Used"/>, but freeing a block does not lower it.</summary>
    public long Allocated { get; private set; }

    /// <summary>
    /// What may be in use. Only while a script runs: a refusal elsewhere finds no protected call to end, and Lua would
    /// end the process.
    /// </summary>
    public long Limit { get; set; }

    /// <summary>Set when an allocation is refused. Lua may collect garbage then, and succeed.</summary>
    public bool WasRefused { get; set; }

    /// <summary>Makes one without a limit.</summary>
    public static LuaMemory* Create()
    {
        var memory = (LuaMemory*)NativeMemory.AllocZeroed((nuint)sizeof(LuaMemory));
        memory->Limit = long.MaxValue;
        return memory;
    }

    /// <summary>Lua's <c>lua_Alloc</c>: allocates, resizes and frees.</summary>
    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    public static void* Allocate(LuaMemory* memory, void* block, nuint oldSize, nuint newSize)
    {
        // Without a block the old size says what the new one is for.
        var growth = (long)newSize - (block is null ? 0 : (long)oldSize);
        if (newSize == 0)
        {
            if (block is not null)
                memory->Blocks.Free(block, oldSize);
            memory->Used += growth;
            return null;
        }
        if (growth > 0 && memory->Used + growth > memory->Limit)
        {
            // The collection that follows takes long, and a script near the limit can cause one per instruction.
            memory->Interval.End();
            memory->WasRefused = true;
            return null;
        }
        if (block is null && oldSize == (nuint)LuaType.String)
            memory->Interval.LongestStringBytes = Math.Max(memory->Interval.LongestStringBytes, growth);
        if (memory->Interval.IsTooLong(memory->Used + growth))
            memory->Interval.End();
        var resized = block is null ? memory->Blocks.Allocate(newSize) : BlockCache.Resize(block, newSize);
        if (resized is not null)
            (memory->Used, memory->Allocated) = (memory->Used + growth, memory->Allocated + growth);
        return resized;
    }
}
