using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace KvStore.Scripting.Native;

/// <summary>
/// Free lists in front of <c>malloc</c>. Each run of a script allocates a few small tables and strings, and Lua's
/// collector frees them in bursts that overflow <c>malloc</c>'s own cache. Allocations return null on failure.
/// </summary>
internal unsafe struct BlockCache
{
    // Blocks have 24, 40, 56, … bytes, the sizes to which glibc rounds anyway.
    private const int Step = 16;
    private const int SmallestBytes = 24;
    private const int Sizes = 8;
    private const int LargestBytes = SmallestBytes + ((Sizes - 1) * Step);

    // For each size: about what one collection of an idle sandbox frees.
    private const int MaxFreeBytes = 64 * 1024;

    // The first word of a free block is the address of the next.
    private fixed ulong _first[Sizes];
    private fixed uint _freeBytes[Sizes];

    /// <summary>Allocates a block.</summary>
    public void* Allocate(nuint size)
    {
        if (size > LargestBytes || _first[ListOf(size)] == 0)
            return Resize(null, size);
        var list = ListOf(size);
        var block = (ulong*)_first[list];
        _first[list] = *block;
        _freeBytes[list] -= CapacityOf(list);
        return block;
    }

    /// <summary>Frees a block, given the size that was last requested for it.</summary>
    public void Free(void* block, nuint size)
    {
        if (size > LargestBytes || _freeBytes[ListOf(size)] >= MaxFreeBytes)
        {
            Release(block);
            return;
        }
        var list = ListOf(size);
        *(ulong*)block = _first[list];
        _first[list] = (ulong)block;
        _freeBytes[list] += CapacityOf(list);
    }

    /// <summary>Resizes a block, or allocates one if it is null.</summary>
    public static void* Resize(void* block, nuint size)
    {
        try
        {
            return NativeMemory.Realloc(block, size > LargestBytes ? size : CapacityOf(ListOf(size)));
        }
        catch (OutOfMemoryException)
        {
            return null;
        }
    }

    /// <summary>Returns all free blocks to the system.</summary>
    public void Clear()
    {
        for (var list = 0; list < Sizes; list++)
        {
            while (_first[list] != 0)
                Release(Allocate(CapacityOf(list)));
        }
    }

    private static int ListOf(nuint size) => Math.Max((int)size - SmallestBytes + Step - 1, 0) / Step;

    private static uint CapacityOf(int list) => (uint)(SmallestBytes + (list * Step));

    // Inlined, its native call would make the fast path set up a frame too.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void Release(void* block) => NativeMemory.Free(block);
}
