using KvStore.Protocol.Resp;

namespace KvStore.Search.Language;

/// <summary>The outer layout of the replies to FT.SEARCH and FT.AGGREGATE.</summary>
internal static class ResultList
{
    // RESP2: [total, {part}]
    // RESP3: a map whose "results" has a map of labelled parts for each item
    public static void Write<T>(
        ReplyWriter reply, long total, IReadOnlyList<T> items, int partsPerItem, Action<ReplyWriter, T> writeParts)
    {
        if (reply.Format != ReplyFormat.Resp3)
        {
            reply.Array(1 + (items.Count * partsPerItem));
            reply.Integer(total);
            foreach (var item in items)
                writeParts(reply, item);
            return;
        }
        reply.Map(5);
        reply.Label("attributes"u8).Array(0);
        reply.Label("format"u8).Simple("STRING"u8);
        reply.Label("results"u8).Array(items.Count);
        foreach (var item in items)
        {
            reply.Map(partsPerItem + 1);
            writeParts(reply, item);
            reply.Label("values"u8).Array(0);
        }
        reply.Label("total_results"u8).Integer(total);
        reply.Label("warning"u8).Array(0);
    }

    /// <summary>Names the next part, in RESP3 only.</summary>
    public static ReplyWriter Label(this ReplyWriter reply, ReadOnlySpan<byte> name)
    {
        if (reply.Format == ReplyFormat.Resp3)
            reply.Simple(name);
        return reply;
    }
}
