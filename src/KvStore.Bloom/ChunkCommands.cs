using KvStore.Commands.Execution;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Bloom;

/// <summary>BF.SCANDUMP and BF.LOADCHUNK. The first chunk is the header, and decides the kind of filter.</summary>
internal static class ChunkCommands
{
    public const string BadData = "ERR received bad data";

    private const int HeaderIterator = 1;

    /// <summary>Small enough that other clients hardly wait for a chunk.</summary>
    private const int MaxChunkBytes = 1 << 20;

    public static string TooLong =>
        $"ERR the chunk is longer than {FilterMembers.MaxChangedBytes} bytes; send it in pieces";

    public static void ScanDump(ref CommandContext context)
    {
        var filter = BloomCommands.Open(in context, out var kind);
        if (!filter.TryGet([kind], out var header))
        {
            context.Reply.Error(BloomCommands.NotFound);
            return;
        }
        if (!AsciiInteger.TryParse(context[2], out var iterator))
        {
            context.Reply.Error("Second argument must be numeric"u8);
            return;
        }
        var maxBytes = Math.Min(MaxChunkBytes, context.Limits.MaxValueBytes);
        (long Iterator, byte[] Chunk) next = (iterator, kind) switch
        {
            (0, BloomMembers.Kind) => (HeaderIterator, [.. BloomChunks.Mark, .. header.Value]),
            (0, _) => (HeaderIterator, [.. header.Value]),
            (_, BloomMembers.Kind) => BloomChunks.Scan(filter.Members(), new(header.Value), iterator, maxBytes),
            _ => RedisChunks.Scan(filter.Members(), new(header.Value), iterator, maxBytes),
        };
        context.Reply.Array(2);
        context.Reply.Integer(next.Iterator);
        context.Reply.Bulk(next.Chunk);
    }

    public static void LoadChunk(ref CommandContext context)
    {
        if (Load(in context) is { } error)
            context.Reply.Error(error);
        else
            context.Reply.Ok();
    }

    private static string? Load(ref readonly CommandContext context)
    {
        if (!AsciiInteger.TryParse(context[2], out var iterator))
            return "ERR Second argument must be numeric";
        var filter = BloomCommands.Open(in context, out var kind);
        var filters = context.Keyspace.Collections(KeyType.Module);
        var chunk = context[3];
        if (filter.TryGet([kind], out var stored))
        {
            var copy = stored.Value.ToArray();
            var error = kind != BloomMembers.Kind ? RedisChunks.Load(filters, context[1], new(copy), iterator, chunk)
                : iterator > HeaderIterator ? BloomChunks.Load(filters, context[1], new(copy), chunk)
                : BadData;
            // The header is last, so a deletion that spares a block spares it too.
            if (error is null)
                filters.Set(context[1], [kind], copy);
            return error;
        }
        if (iterator != HeaderIterator)
            return BloomCommands.NotFound;
        var isOwn = chunk.StartsWith(BloomChunks.Mark);
        var header = isOwn ? chunk[BloomChunks.Mark.Length..] : chunk;
        if (isOwn ? !new BloomHeader(header).IsValid() : !new RedisHeader(header).IsValid())
            return BadData;
        // A partition may have left blocks without a header.
        context.Keyspace.Delete(context[1]);
        filters.Set(context[1], [isOwn ? BloomMembers.Kind : RedisBloomModule.MemberKind], header);
        return null;
    }
}
