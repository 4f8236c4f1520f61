using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace KvStore.Core.Memory;

/// <summary>
/// A slab allocator. A chunk from the system is cut into slabs, and a slab into blocks of one size. An empty slab
/// serves any size again. A chunk that is <em>leaving</em> gets no new blocks, and is freed with its last one.
/// </summary>
internal sealed unsafe class SlabPool : IDisposable
{
    // The rest that no block fits into is 6 % of it at most.
    private const int SlabBytes = 64 * 1024;
    private const int SlabsPerChunk = SystemMemory.ChunkBytes / SlabBytes;

    /// <summary>From this size on a chunk is one huge page, whose unused rest no longer matters.</summary>
    private const int HugePagesFromBytes = 16 << 20;

    /// <summary>A chunk that is fuller than this is not worth emptying.</summary>
    private const double DenseShare = 0.85;

    // By size class, the slabs that have a free block; at index 0 the empty ones.
    private readonly nint[] _open = new nint[(Arena.MaxSmall / Arena.Granularity) + 1];
    private readonly List<nint> _chunks = [];

    // The chunk that has slabs which were never used.
    private Chunk* _newest;

    /// <summary>Bytes in the slabs that were ever used, of the chunks that are held.</summary>
    public long ReservedBytes { get; private set; }

    public long UsedBytes { get; private set; }

    /// <summary>How many chunks are leaving.</summary>
    public int Leaving { get; private set; }

    public static bool IsLeaving(void* block) => ChunkOf(block)->IsLeaving;

    /// <summary>A block whose size is a size class of the <see cref="Arena"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public byte* Allocate(int size)
    {
        var slab = (Slab*)_open[size / Arena.Granularity];
        if (slab == null)
            slab = Open(size);
        var block = slab->Free;
        if (block != null)
        {
            slab->Free = *(byte**)block;
        }
        else
        {
            block = slab->Unused;
            slab->Unused += size;
        }
        if (++slab->Used == slab->Capacity)
            Unlist(slab);
        UsedBytes += size;
        return block;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Free(byte* block)
    {
        var slab = Slabs(ChunkOf(block)) + (((nint)block / SlabBytes) & (SlabsPerChunk - 1));
        *(byte**)block = slab->Free;
        slab->Free = block;
        UsedBytes -= slab->BlockBytes;
        if (slab->Used-- == slab->Capacity || slab->Used == 0)
            Relist(slab);
    }

    /// <summary>
    /// Lets the sparsest chunks leave, as long as their blocks take no more than so many bytes. Returns false if that
    /// limit has kept others.
    /// </summary>
    public bool BeginLeaving(long movedBytes)
    {
        var sparse = _chunks.Select(static chunk => (Address: chunk, Used: UsedIn((Chunk*)chunk)))
            .Where(static chunk => chunk.Used < DenseShare * ((Chunk*)chunk.Address)->Carved * SlabBytes)
            .OrderBy(static chunk => chunk.Used)
            .ToList();
        foreach (var (address, used) in sparse)
        {
            if ((movedBytes -= used) < 0)
                return false;
            Leave((Chunk*)address);
        }
        return true;
    }

    /// <summary>Takes back the chunks that still have blocks.</summary>
    public void EndLeaving()
    {
        foreach (Chunk* chunk in _chunks)
        {
            for (var i = 0; chunk->IsLeaving && i < chunk->Carved; i++)
            {
                if (Slabs(chunk)[i].Used < Slabs(chunk)[i].Capacity)
                    List(Slabs(chunk) + i);
            }
            chunk->IsLeaving = false;
        }
        Leaving = 0;
    }

    /// <summary>Frees all blocks. The pool may be used again.</summary>
    public void Dispose()
    {
        foreach (var chunk in _chunks)
            SystemMemory.FreeChunk((byte*)chunk);
        _chunks.Clear();
        Array.Clear(_open);
        _newest = null;
        (ReservedBytes, UsedBytes, Leaving) = (0, 0, 0);
    }

    private static Chunk* ChunkOf(void* block) => (Chunk*)((nint)block & ~(nint)(SystemMemory.ChunkBytes - 1));

    private static Slab* Slabs(Chunk* chunk) => (Slab*)(chunk + 1);

    private static long UsedIn(Chunk* chunk)
    {
        var used = 0L;
        for (var i = 0; i < chunk->Carved; i++)
            used += Slabs(chunk)[i].Used * Slabs(chunk)[i].BlockBytes;
        return used;
    }

    private Slab* Open(int size)
    {
        var slab = (Slab*)_open[0];
        if (slab != null)
            Unlist(slab);
        else
            slab = Carve();
        var chunk = ChunkOf(slab);
        var end = (byte*)chunk + ((slab - Slabs(chunk) + 1) * SlabBytes);
        var start = slab == Slabs(chunk) ? (byte*)(Slabs(chunk) + SlabsPerChunk) : end - SlabBytes;
        *slab = new Slab { Unused = start, BlockBytes = size, Capacity = (int)(end - start) / size };
        chunk->InUse++;
        List(slab);
        return slab;
    }

    private Slab* Carve()
    {
        if (_newest == null || _newest->Carved == SlabsPerChunk)
        {
            _newest = (Chunk*)SystemMemory.AllocateChunk(isHuge: ReservedBytes >= HugePagesFromBytes);
            *_newest = default;
            _chunks.Add((nint)_newest);
        }
        ReservedBytes += SlabBytes;
        return Slabs(_newest) + _newest->Carved++;
    }

    // A slab that was full has a free block again, or it has become empty.
    private void Relist(Slab* slab)
    {
        var chunk = ChunkOf(slab);
        if (slab->Used == 0)
        {
            if (!chunk->IsLeaving)
                Unlist(slab);
            slab->BlockBytes = 0;
            chunk->InUse--;
        }
        if (!chunk->IsLeaving)
            List(slab);
        else if (chunk->InUse == 0)
            Release(chunk);
    }

    private void Leave(Chunk* chunk)
    {
        for (var i = 0; i < chunk->Carved; i++)
        {
            if (Slabs(chunk)[i].Used < Slabs(chunk)[i].Capacity)
                Unlist(Slabs(chunk) + i);
        }
        chunk->IsLeaving = true;
        Leaving++;
        if (chunk == _newest)
            _newest = null;
        if (chunk->InUse == 0)
            Release(chunk);
    }

    private void Release(Chunk* chunk)
    {
        Leaving--;
        ReservedBytes -= (long)chunk->Carved * SlabBytes;
        _chunks.Remove((nint)chunk);
        SystemMemory.FreeChunk((byte*)chunk);
    }

    private void List(Slab* slab)
    {
        ref var first = ref _open[slab->BlockBytes / Arena.Granularity];
        slab->Previous = null;
        slab->Next = (Slab*)first;
        if (slab->Next != null)
            slab->Next->Previous = slab;
        first = (nint)slab;
    }

    private void Unlist(Slab* slab)
    {
        if (slab->Previous != null)
            slab->Previous->Next = slab->Next;
        else
            _open[slab->BlockBytes / Arena.Granularity] = (nint)slab->Next;
        if (slab->Next != null)
            slab->Next->Previous = slab->Previous;
    }

    /// <summary>
    /// The start of a chunk. The headers of all its slabs follow, so that they share few cache lines.
    /// </summary>
    [StructLayout(LayoutKind.Sequential, Size = Arena.Granularity)]
    private struct Chunk
    {
        /// <summary>How many slabs were ever used.</summary>
        public int Carved;

        /// <summary>How many of them have a block in use.</summary>
        public int InUse;

        public bool IsLeaving;
    }

    [StructLayout(LayoutKind.Sequential, Size = 3 * Arena.Granularity)]
    private struct Slab
    {
        public Slab* Previous;
        public Slab* Next;

        /// <summary>The list of freed blocks.</summary>
        public byte* Free;

        /// <summary>The first block that was never used.</summary>
        public byte* Unused;

        /// <summary>0 while the slab is empty.</summary>
        public int BlockBytes;

        public int Capacity;
        public int Used;
    }
}
