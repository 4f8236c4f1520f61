using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace KvStore.Core.Memory;

/// <summary>
/// Memory for records outside the garbage-collected heap: millions of small records cost the collector nothing to mark,
/// and an overwrite makes no garbage. Blocks up to <see cref="MaxSmall"/> come from slabs by size class; larger ones
/// from the system's allocator. One owner, one thread.
/// </summary>
/// <remarks>
/// To give memory back, the owner calls <see cref="TryBeginCompaction"/>, passes every block that is not fixed to
/// <see cref="Relocate"/>, and calls <see cref="EndCompaction"/>.
/// </remarks>
internal sealed unsafe class Arena : IDisposable
{
    /// <summary>Size classes are this many bytes apart: half of it, 8 bytes, is lost on average.</summary>
    public const int Granularity = 16;

    /// <summary>The largest block that lies in a slab.</summary>
    public const int MaxSmall = 4096;

    /// <summary>The copies of a smaller block fit the reserve of any node.</summary>
    private const int MinHugeBytes = 8 << 20;

    /// <summary>A compaction begins when one part in this many is unused, and moves no more than such a part.</summary>
    private const int SparsePart = 8;

    /// <summary>The same while the size of the data does not change, so that nothing will fill the holes.</summary>
    private const int SparsePartAtRest = 64;

    /// <summary>A small keyspace is compacted in one walk.</summary>
    private const long MinMovedBytes = 16 << 20;

    private readonly SlabPool _movable = new();

    // Apart, so that they keep no chunk of the others from being freed.
    private readonly SlabPool _fixed = new();
    private readonly HashSet<nint> _bucketArrays = [];

    // Ascending.
    private readonly List<int> _hugeSizes = [];
    private LargeHeader* _large;
    private long _largeBytes;

    // The least that was unused since the last compaction, which another would not free either.
    private long _settledBytes;
    private long _lastUsedBytes;
    private bool _hasMoreToCompact;

    [SuppressMessage(
        "Design", "MA0055",
        Justification = "The blocks are the system's: a keyspace that is dropped without Dispose must not leak them.")]
    ~Arena() => FreeAll();

    /// <summary>Bytes held from the system, in slabs and large blocks.</summary>
    public long ReservedBytes => _movable.ReservedBytes + _fixed.ReservedBytes + _largeBytes;

    /// <summary>Bytes in blocks that are in use, after rounding up.</summary>
    public long UsedBytes => _movable.UsedBytes + _fixed.UsedBytes + _largeBytes;

    /// <summary>The size of the largest block, which has the longest value; 0 if all are below 8 MiB.</summary>
    public int LargestBytes => _hugeSizes is [.., var largest] ? largest : 0;

    /// <summary>About how many of <see cref="UsedBytes"/> are garbage that is being freed in slices.</summary>
    public long PendingBytes { get; set; }

    /// <summary>Bytes of the tables of keys and pages.</summary>
    public long TableBytes { get; set; }

    /// <summary>Those of them that come from <see cref="AllocateBuckets"/>, and not from the collected heap.</summary>
    public long BucketBytes { get; private set; }

    /// <summary>True while some blocks wait for <see cref="Relocate"/>.</summary>
    public bool IsCompacting => _movable.Leaving > 0;

    /// <summary>How many bytes a request for <paramref name="size"/> really takes.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int Capacity(int size) => (size + Granularity - 1) & ~(Granularity - 1);

    /// <summary>Whether a block lies in a chunk that the running compaction empties.</summary>
    public static bool MustMove(void* block, int size) => size <= MaxSmall && SlabPool.IsLeaving(block);

    /// <summary>A block of at least <paramref name="size"/> bytes, uninitialised, aligned to 16.</summary>
    /// <exception cref="OutOfMemoryException">The system has no more.</exception>
    public byte* Allocate(int size) =>
        size > MaxSmall ? AllocateLarge(Capacity(size)) : _movable.Allocate(Capacity(size));

    /// <summary>
    /// Returns a block; <paramref name="size"/> is what was asked for, or anything of the same capacity.
    /// </summary>
    public void Free(byte* block, int size)
    {
        if (size > MaxSmall)
            FreeLarge(block, Capacity(size));
        else
            _movable.Free(block);
    }

    /// <summary>As <see cref="Allocate"/>, for a block that compaction does not move.</summary>
    public byte* AllocateFixed(int size) =>
        size > MaxSmall ? AllocateLarge(Capacity(size)) : _fixed.Allocate(Capacity(size));

    public void FreeFixed(void* block, int size)
    {
        if (size > MaxSmall)
            FreeLarge((byte*)block, Capacity(size));
        else
            _fixed.Free((byte*)block);
    }

    /// <summary>An array of empty buckets. It outlasts <see cref="Reset"/>.</summary>
    public ulong* AllocateBuckets(int count)
    {
        var buckets = (ulong*)NativeMemory.AllocZeroed((nuint)count, sizeof(ulong));
        _bucketArrays.Add((nint)buckets);
        BucketBytes += (long)count * sizeof(ulong);
        return buckets;
    }

    /// <summary>Frees an array if it came from <see cref="AllocateBuckets"/>.</summary>
    public void FreeBuckets(ulong* buckets, int count)
    {
        if (!_bucketArrays.Remove((nint)buckets))
            return;
        NativeMemory.Free(buckets);
        BucketBytes -= (long)count * sizeof(ulong);
    }

    /// <summary>Frees empty chunks if much is unused, and returns whether there are blocks to relocate too.</summary>
    public bool TryBeginCompaction()
    {
        var unused = ReservedBytes - UsedBytes;
        _settledBytes = Math.Min(_settledBytes, unused);
        var part = UsedBytes == _lastUsedBytes ? SparsePartAtRest : SparsePart;
        _lastUsedBytes = UsedBytes;
        if (unused - _settledBytes <= SystemMemory.ChunkBytes + (UsedBytes / part))
            return false;
        _fixed.BeginLeaving(movedBytes: 0);
        // Until the walk ends, the blocks that it has moved take room twice.
        _hasMoreToCompact = !_movable.BeginLeaving(Math.Max(ReservedBytes / SparsePart, MinMovedBytes));
        if (!IsCompacting)
            EndCompaction();
        return IsCompacting;
    }

    /// <summary>Moves a block if it <see cref="MustMove"/>, and returns where it is.</summary>
    public byte* Relocate(byte* block, int size)
    {
        if (!MustMove(block, size))
            return block;
        var moved = Allocate(size);
        NativeMemory.Copy(block, moved, (nuint)size);
        Free(block, size);
        return moved;
    }

    public void EndCompaction()
    {
        _movable.EndLeaving();
        _settledBytes = _hasMoreToCompact ? 0 : ReservedBytes - UsedBytes;
    }

    /// <summary>Gives everything back at once: every block is gone.</summary>
    public void Reset()
    {
        _movable.Dispose();
        _fixed.Dispose();
        while (_large != null)
        {
            var next = _large->Next;
            NativeMemory.AlignedFree(_large);
            _large = next;
        }
        _largeBytes = 0;
        _hugeSizes.Clear();
    }

    public void Dispose()
    {
        FreeAll();
        GC.SuppressFinalize(this);
    }

    private void FreeAll()
    {
        Reset();
        foreach (var buckets in _bucketArrays)
            NativeMemory.Free((void*)buckets);
        _bucketArrays.Clear();
    }

    private byte* AllocateLarge(int size)
    {
        var header = (LargeHeader*)SystemMemory.Allocate(size + sizeof(LargeHeader), Granularity);
        header->Previous = null;
        header->Next = _large;
        if (_large != null)
            _large->Previous = header;
        _large = header;
        _largeBytes += size;
        if (size >= MinHugeBytes)
        {
            var found = _hugeSizes.BinarySearch(size);
            _hugeSizes.Insert(found >= 0 ? found : ~found, size);
        }
        return (byte*)(header + 1);
    }

    private void FreeLarge(byte* block, int size)
    {
        var header = (LargeHeader*)block - 1;
        if (header->Previous != null)
            header->Previous->Next = header->Next;
        else
            _large = header->Next;
        if (header->Next != null)
            header->Next->Previous = header->Previous;
        NativeMemory.AlignedFree(header);
        _largeBytes -= size;
        if (size >= MinHugeBytes)
            _hugeSizes.Remove(size);
    }

    /// <summary>Links large blocks, so that dropping the arena finds them.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct LargeHeader
    {
        public LargeHeader* Previous;
        public LargeHeader* Next;
    }
}
