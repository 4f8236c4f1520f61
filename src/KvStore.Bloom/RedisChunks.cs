using KvStore.Commands.Views;
using KvStore.Core.Storage;

namespace KvStore.Bloom;

/// <summary>
/// RedisBloom's chunks after the header. Each is a piece of one layer. Its iterator is one more than the offset of its
/// end in all layers together.
/// </summary>
internal static class RedisChunks
{
    /// <summary>The next chunk. It leaves out missing blocks at its ends: a loaded header has no bit set.</summary>
    public static (long Iterator, byte[] Chunk) Scan(
        MemberList members, RedisHeader header, long iterator, int maxBytes)
    {
        var start = 1L;
        for (var i = 0; i < header.Layers && iterator > 0; start += header[i++].Bytes)
        {
            var from = Math.Max(0, iterator - start);
            if (from >= header[i].Bytes)
                continue;
            var blocks = new LayerBlocks(members, header, i, from);
            if (!blocks.MoveNext())
                continue;
            from = Math.Max(from, blocks.Offset);
            var (chunk, length) = (new byte[Math.Min(maxBytes, header[i].Bytes - from)], 0);
            for (blocks = new(members, header, i, from, from + chunk.Length); blocks.MoveNext();)
            {
                var at = (int)Math.Max(0, blocks.Offset - from);
                var part = blocks.Bytes[(int)Math.Max(0, from - blocks.Offset)..];
                length = Math.Min(chunk.Length, at + part.Length);
                part[..(length - at)].CopyTo(chunk.AsSpan(at));
            }
            return (start + from + length, chunk[..length]);
        }
        return (0, []);
    }

    /// <summary>Overwrites bytes of a layer. Returns an error or null.</summary>
    public static string? Load(
        ICollections filters, ReadOnlySpan<byte> key, RedisHeader header, long iterator, ReadOnlySpan<byte> chunk)
    {
        if (iterator <= 0 || iterator < chunk.Length)
            return ChunkCommands.BadData;
        var (index, offset) = (0, iterator - chunk.Length - 1);
        while (index < header.Layers && offset >= header[index].Bytes)
            offset -= header[index++].Bytes;
        if (offset < 0 || index == header.Layers)
            return "ERR invalid offset - no link found";
        var layer = header[index];
        if (chunk.Length > layer.Bytes - offset)
            return "ERR invalid chunk - Too big for current filter";
        if (chunk.Length > FilterMembers.MaxChangedBytes)
            return ChunkCommands.TooLong;
        WriteLimit.Check(key.Length, (chunk.Length / RedisLayer.BlockBytes) + 2);
        Span<byte> room = stackalloc byte[RedisLayer.BlockBytes];
        Span<byte> buffer = stackalloc byte[sizeof(long)];
        while (!chunk.IsEmpty)
        {
            var (number, at) = Math.DivRem(offset, RedisLayer.BlockBytes);
            var name = BloomMembers.NameOf(RedisBloomModule.IdOf(index, (uint)number), buffer);
            var block = room[..layer.BytesOf((uint)number)];
            block.Clear();
            if (filters.TryGet(key, name, out var stored) && stored.Value.Length == block.Length)
                stored.Value.CopyTo(block);
            var length = Math.Min(chunk.Length, block.Length - (int)at);
            chunk[..length].CopyTo(block[(int)at..]);
            if (block.ContainsAnyExcept((byte)0))
                filters.Set(key, name, block);
            else
                filters.Delete(key, name);
            offset += length;
            chunk = chunk[length..];
        }
        return null;
    }
}
