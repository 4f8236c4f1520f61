using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;
using KvStore.Serving.Users;

namespace KvStore.Serving.Families.Introspection;

/// <summary>
/// The key specifications of COMMAND INFO, by which clients find the keys of a call. Each is a map of the access, where
/// the search begins, and how it proceeds from there.
/// </summary>
internal static class KeySpecifications
{
    public static void Write(ReplyWriter reply, CommandSpec spec)
    {
        var uses = spec.HasKeys || spec.IsScript ? spec.KeyUses : [];
        reply.Set(uses.Count);
        foreach (var (number, use) in uses.Index())
        {
            reply.Map(3);
            reply.Bulk("flags"u8);
            reply.Names(KeyUseNames.Of(use));
            WriteSearch(reply, spec, number);
        }
    }

    private static void WriteSearch(ReplyWriter reply, CommandSpec spec, int number)
    {
        var fromEnd = spec.KeyUses.Count - number;
        var search = fromEnd <= spec.KeySearches.Count ? spec.KeySearches[^fromEnd] : null;
        var (isLast, first) = (fromEnd == 1, spec.Keys.First + number);
        if (number > 0 && spec.Has(CommandTraits.ReadsByPattern))
            WriteUnknown(reply);
        else if (search is { Keyword: { } keyword })
            WriteKeyword(reply, keyword, search);
        else if (isLast && (spec.MovableKeys is not null || spec.IsScript))
            WriteCounted(reply, spec, search?.Step ?? 1);
        else
            WriteFixed(reply, first, isLast ? spec.Keys.Last : first, spec.Keys.Step);
    }

    private static void WriteFixed(ReplyWriter reply, int first, int last, int step)
    {
        WriteIndex(reply, first);
        // Relative to the first key here, unlike in the older fields of COMMAND INFO.
        WriteRange(reply, last < 0 ? last : last - first, step, limit: 0);
    }

    private static void WriteCounted(ReplyWriter reply, CommandSpec spec, int step)
    {
        WriteIndex(reply, 1 + Array.IndexOf(spec.Syntax.Split(' '), "numkeys"));
        WritePart(reply, "find_keys"u8, "keynum"u8, fields: 3);
        reply.Field("keynumidx", 0);
        reply.Field("firstkey", 1);
        reply.Field("keystep", step);
    }

    private static void WriteKeyword(ReplyWriter reply, string keyword, KeySearch search)
    {
        WritePart(reply, "begin_search"u8, "keyword"u8, fields: 2);
        reply.Field("keyword", keyword);
        reply.Field("startfrom", search.From);
        if (search.TakesHalf)
            WriteRange(reply, last: -1, step: 1, limit: 2);
        else
            WriteRange(reply, last: 0, step: 1, limit: 0);
    }

    private static void WriteUnknown(ReplyWriter reply)
    {
        WritePart(reply, "begin_search"u8, "unknown"u8, fields: 0);
        WritePart(reply, "find_keys"u8, "unknown"u8, fields: 0);
    }

    private static void WriteIndex(ReplyWriter reply, int index)
    {
        WritePart(reply, "begin_search"u8, "index"u8, fields: 1);
        reply.Field("index", index);
    }

    private static void WriteRange(ReplyWriter reply, int last, int step, int limit)
    {
        WritePart(reply, "find_keys"u8, "range"u8, fields: 3);
        reply.Field("lastkey", last);
        reply.Field("keystep", step);
        reply.Field("limit", limit);
    }

    // The caller writes the fields.
    private static void WritePart(ReplyWriter reply, ReadOnlySpan<byte> name, ReadOnlySpan<byte> type, int fields)
    {
        reply.Bulk(name);
        reply.Map(2);
        reply.Bulk("type"u8);
        reply.Bulk(type);
        reply.Bulk("spec"u8);
        reply.Map(fields);
    }
}
