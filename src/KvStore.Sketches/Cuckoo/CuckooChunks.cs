using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;

namespace KvStore.Sketches.Cuckoo;

/// <summary>
/// CF.SCANDUMP and CF.LOADCHUNK, with Redis's chunks. Position 1 is that of the <see cref="CuckooHeader"/>. Any other
/// chunk is a part of one layer, and its position is 1 more than its end in the concatenated layers.
/// </summary>
internal static class CuckooChunks
{
    /// <summary>Redis's are 16 MiB, but it loads any size. These keep other clients waiting less.</summary>
    private const int MaxChunkBytes = 1024 * 1024;

    private const string BadPosition = "Invalid position";

    public static void Scan(ref CommandContext context)
    {
        var reply = context.Reply;
        if (!AsciiInteger.TryParse(context[2], out var position) || position < 0)
        {
            reply.Error(BadPosition);
            return;
        }
        var filter = CuckooCommands.Open(in context);
        var header = filter.Header;
        if (!header.Exists)
        {
            reply.Error(CuckooCommands.NotFound);
            return;
        }
        // Redis has no chunks for an empty filter. After a partition the count alone cannot tell that it is one.
        var hasItems = header.Count > 0 || filter.HasBlocks;
        reply.Array(2);
        if (hasItems && position == 0)
        {
            reply.Integer(1);
            reply.Bulk(header.ToBytes());
        }
        else if (hasItems && header.Locate(position - 1) is var (layer, offset))
        {
            var most = Math.Min(MaxChunkBytes, context.Limits.MaxValueBytes);
            var chunk = new byte[Math.Min(header.LayerBytes(layer) - offset, most)];
            filter.Read(layer, offset, chunk);
            reply.Integer(position + chunk.Length);
            reply.Bulk(chunk);
        }
        else
        {
            reply.Integer(0);
            reply.Null();
        }
    }

    public static void Load(ref CommandContext context)
    {
        if (!AsciiInteger.TryParse(context[2], out var position) || position == 0)
        {
            context.Reply.Error(BadPosition);
            return;
        }
        var filter = CuckooCommands.Open(in context);
        var error = position == 1 ? LoadHeader(ref filter, context[3]) : LoadPart(ref filter, position, context[3]);
        if (error is not null)
        {
            context.Reply.Error(error);
            return;
        }
        filter.Save();
        context.Reply.Ok();
    }

    private static string? LoadHeader(ref CuckooBlocks filter, scoped ReadOnlySpan<byte> chunk)
    {
        if (filter.Header.Exists)
            return CuckooCommands.KeyExists;
        if (chunk.Length != CuckooHeader.Bytes)
            return "Invalid header";
        filter.Header = CuckooHeader.Read(chunk);
        return filter.Header.Exists ? null : "Couldn't create filter!";
    }

    private static string? LoadPart(ref CuckooBlocks filter, long position, scoped ReadOnlySpan<byte> chunk)
    {
        var header = filter.Header;
        if (!header.Exists)
            return CuckooCommands.NotFound;
        if (chunk.IsEmpty || position < 0 || header.Locate(position - 1 - chunk.Length) is not var (layer, offset)
            || chunk.Length > header.LayerBytes(layer) - offset)
            return "Couldn't load chunk!";
        filter.Write(layer, offset, chunk);
        return null;
    }
}
