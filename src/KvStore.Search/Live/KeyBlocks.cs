using System.Runtime.InteropServices;

namespace KvStore.Search.Live;

/// <summary>The place of a key in <see cref="KeyBlocks"/>. The block's number may wrap around.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct PackedKey(int Block, int Start, int Length);

/// <summary>
/// The bytes of a queue of keys, and their comparer. With a string for each, the garbage collector would have to copy
/// and promote the whole backlog of an index that is behind.
/// </summary>
internal sealed class KeyBlocks
    : IEqualityComparer<PackedKey>, IAlternateEqualityComparer<ReadOnlySpan<byte>, PackedKey>
{
    /// <summary>Blocks grow with the queue, so that an idle index keeps little.</summary>
    private const int MinBlockBytes = 1024;

    private const int MaxBlockBytes = 64 * 1024;

    private readonly List<byte[]> _blocks = [[]];
    private int _firstBlock;

    /// <summary>The key that was stored last.</summary>
    public PackedKey Last { get; private set; }

    public ReadOnlySpan<byte> BytesOf(PackedKey key) => _blocks[key.Block - _firstBlock].AsSpan(key.Start, key.Length);

    /// <summary>Stores a key. A set calls this for one that it does not have.</summary>
    public PackedKey Create(ReadOnlySpan<byte> alternate)
    {
        var next = Last with { Start = Last.Start + Last.Length, Length = alternate.Length };
        if (_blocks[^1].Length - next.Start < next.Length)
        {
            var bytes = Math.Min(_blocks.Count, MaxBlockBytes / MinBlockBytes) * MinBlockBytes;
            _blocks.Add(new byte[Math.Max(bytes, next.Length)]);
            next = next with { Block = next.Block + 1, Start = 0 };
        }

        alternate.CopyTo(_blocks[^1].AsSpan(next.Start));
        return Last = next;
    }

    /// <summary>Frees the blocks that have only older keys.</summary>
    public void ReleaseBefore(PackedKey key)
    {
        _blocks.RemoveRange(0, key.Block - _firstBlock);
        _firstBlock = key.Block;
    }

    // Equal bytes are stored only once at a time.
    public bool Equals(PackedKey x, PackedKey y) => x == y;

    public bool Equals(ReadOnlySpan<byte> alternate, PackedKey other) => alternate.SequenceEqual(BytesOf(other));

    public int GetHashCode(PackedKey obj) => GetHashCode(BytesOf(obj));

    public int GetHashCode(ReadOnlySpan<byte> alternate)
    {
        // Its seed is random, so a client cannot choose keys that collide.
        var hash = default(HashCode);
        hash.AddBytes(alternate);
        return hash.ToHashCode();
    }
}
