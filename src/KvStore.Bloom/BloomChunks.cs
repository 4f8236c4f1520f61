using System.Buffers;
using KvStore.Commands.Views;
using KvStore.Core.Storage;

namespace KvStore.Bloom;

/// <summary>
/// The chunks of a filter in our own layout. Users keep them, so the format never changes. An iterator after the
/// header's is the ID of the next block, which lies beyond any filter of Redis.
/// <code>
/// first = <see cref="Mark"/> <see cref="BloomHeader"/>
/// other = <see cref="Mark"/> { name:7 block }       the header gives the size of a block
/// </code>
/// </summary>
internal static class BloomChunks
{
    /// <summary>RedisBloom reads the zeros as the number of layers, and so refuses the chunk.</summary>
    public static ReadOnlySpan<byte> Mark => "KvBloom1\0\0\0\0"u8;

    public static (long Iterator, byte[] Chunk) Scan(
        MemberList members, BloomHeader header, long iterator, int maxBytes)
    {
        const int maxEntryBytes = BloomMembers.BlockNameBytes + BloomLayer.MaxBlockBytes;
        var end = BloomMembers.IdOf(header.Layers, 0);
        var first = BloomMembers.RankOf(members, Math.Clamp(iterator, BloomMembers.IdOf(0, 0), end));
        var count = iterator < 0 ? 0 : BloomMembers.RankOf(members, end) - first;
        var (chunk, next) = (new ArrayBufferWriter<byte>(), 0L);
        chunk.Write(Mark);
        foreach (var member in members.Forward(first, count))
        {
            if (BytesOf(member.Name, header) != member.Value.Length)
                continue;
            chunk.Write(member.Name);
            chunk.Write(member.Value);
            var (layer, block) = BloomMembers.Parse(member.Name);
            next = BloomMembers.IdOf(layer, block) + 1;
            if (chunk.WrittenCount + maxEntryBytes > maxBytes)
                break;
        }
        return (next, next == 0 ? [] : chunk.WrittenSpan.ToArray());
    }

    /// <summary>Overwrites blocks. Returns an error or null.</summary>
    public static string? Load(
        ICollections filters, ReadOnlySpan<byte> key, BloomHeader header, ReadOnlySpan<byte> chunk)
    {
        const int nameBytes = BloomMembers.BlockNameBytes;
        if (!chunk.StartsWith(Mark))
            return ChunkCommands.BadData;
        List<(Range Name, Range Value)> blocks = [];
        for (var at = Mark.Length; at < chunk.Length;)
        {
            var valueAt = Math.Min(at + nameBytes, chunk.Length);
            if (BytesOf(chunk[at..valueAt], header) is not { } bytes || bytes > chunk.Length - valueAt)
                return ChunkCommands.BadData;
            blocks.Add((at..valueAt, valueAt..(valueAt + bytes)));
            at = valueAt + bytes;
        }
        if (chunk.Length > FilterMembers.MaxChangedBytes)
            return ChunkCommands.TooLong;
        WriteLimit.Check(key.Length, blocks.Count);
        foreach (var (name, value) in blocks)
            filters.Set(key, chunk[name], chunk[value]);
        return null;
    }

    // Null unless the name is that of a block of this filter.
    private static int? BytesOf(ReadOnlySpan<byte> name, BloomHeader header) =>
        name is [BloomMembers.Kind, ..] and { Length: BloomMembers.BlockNameBytes }
        && BloomMembers.Parse(name) is var (layer, block) && layer < header.Layers && block < header[layer].Blocks
            ? header[layer].BlockBytes
            : null;
}
