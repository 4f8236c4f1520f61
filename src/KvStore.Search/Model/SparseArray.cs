using System.Runtime.CompilerServices;

namespace KvStore.Search.Model;

/// <summary>An item of a <see cref="SparseArray{T}"/>. Its default value is empty.</summary>
internal interface ISparseItem
{
    bool IsEmpty { get; }
}

/// <summary>
/// An array in two levels. A chunk of a few kilobytes exists only while it has an item. The directory of chunks is
/// small and never shrinks, so setting and clearing the last item copies at most one chunk.
/// </summary>
internal struct SparseArray<T>() where T : struct, ISparseItem
{
    private const int ArrayBytes = 24;

    private static readonly T[] Absent = new T[1];

    private (T[]? Items, int End)[] _chunks = [];

    /// <summary>One more than the last index with an item.</summary>
    public int End { get; private set; }

    public long Bytes { get; private set; }

    private static int ChunkBits => Unsafe.SizeOf<T>() > sizeof(long) ? 8 : 10;

    private static int ChunkItems => 1 << ChunkBits;

    public readonly ref readonly T this[int index]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get
        {
            var (chunk, at) = (index >>> ChunkBits, index & (ChunkItems - 1));
            if ((uint)chunk < (uint)_chunks.Length && _chunks[chunk].Items is { } items && at < items.Length)
                return ref items[at];
            return ref Absent[0];
        }
    }

    /// <summary>Makes room for an item. If it is left empty, <see cref="Trim"/> must follow.</summary>
    public ref T Edit(int index)
    {
        var (number, at) = (index >> ChunkBits, index & (ChunkItems - 1));
        if (number >= _chunks.Length)
            _chunks = Resized(_chunks, number + 1 + (number / 4))!;
        ref var chunk = ref _chunks[number];
        if (at >= chunk.End)
        {
            if (at >= (chunk.Items?.Length ?? 0))
                chunk.Items = Resized(chunk.Items, Math.Min(at + 1 + (at / 4), ChunkItems));
            (chunk.End, End) = (at + 1, Math.Max(End, index + 1));
        }

        return ref chunk.Items![at];
    }

    /// <summary>Frees the room that an edit has left unused.</summary>
    public void Trim(int index)
    {
        ref var chunk = ref _chunks[index >> ChunkBits];
        while (chunk.End > 0 && chunk.Items![chunk.End - 1].IsEmpty)
            chunk.End--;
        if (2 * chunk.End < chunk.Items!.Length)
            chunk.Items = Resized(chunk.Items, chunk.End);
        var last = (End - 1) >> ChunkBits;
        while (last > 0 && _chunks[last].End == 0)
            last--;
        End = (last << ChunkBits) + _chunks[last].End;
    }

    private TItem[]? Resized<TItem>(TItem[]? array, int length)
    {
        var before = array?.Length ?? 0;
        Bytes += ((long)(length - before) * Unsafe.SizeOf<TItem>())
            + ((Math.Sign(length) - Math.Sign(before)) * ArrayBytes);
        if (length == 0)
            return null;
        Array.Resize(ref array, length);
        return array;
    }
}
