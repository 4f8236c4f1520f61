using KvStore.Commands.Execution;
using KvStore.Commands.Users;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Families.Introspection;

/// <summary>
/// The key specifications of COMMAND INFO, by which clients find the keys of a call. Each is a map of the access, where
/// the search begins, and how it proceeds from there.
/// </summary>
internal static class KeySpecifications
{
    public static void Write(ReplyWriter reply, CommandSpec spec)
    {
        var access = spec.HasKeys || FlagNames.IsScript(spec) ? KeyAccess.Of(spec) : [];
        var hasMovable = spec.MovableKeys is not null || FlagNames.IsScript(spec);
        reply.Set(access.Length);
        for (var i = 0; i < access.Length; i++)
        {
            reply.Map(3);
            reply.Bulk("flags"u8);
            reply.Names(access[i].Split(' '));
            var isLast = i == access.Length - 1;
            if (i > 0 && FlagNames.IsSort(spec))
                WriteUnknown(reply);
            else if (i > 0 && hasMovable && spec.Group == "geo")
                WriteKeyword(reply, isLast ? "STOREDIST" : "STORE", from: -spec.Arity, last: 0, limit: 0);
            else if (isLast && hasMovable)
                WriteMovable(reply, spec);
            else
                WriteFixed(reply, spec.Keys.First + i, isLast ? spec.Keys.Last : spec.Keys.First + i, spec.Keys.Step);
        }
    }

    private static void WriteFixed(ReplyWriter reply, int first, int last, int step)
    {
        WriteIndex(reply, first);
        // Relative to the first key here, unlike in the older fields of COMMAND INFO.
        WriteRange(reply, last < 0 ? last : last - first, step, limit: 0);
    }

    private static void WriteMovable(ReplyWriter reply, CommandSpec spec)
    {
        if (spec.Group == "stream")
        {
            // Half of the remaining arguments are keys, and the others their ids.
            WriteKeyword(reply, "STREAMS", from: spec.Name == "xreadgroup" ? 4 : 1, last: -1, limit: 2);
            return;
        }
        WriteIndex(reply, 1 + Array.IndexOf(spec.Syntax.Split(' '), "numkeys"));
        WritePart(reply, "find_keys"u8, "keynum"u8, fields: 3);
        reply.Field("keynumidx", 0);
        reply.Field("firstkey", 1);
        reply.Field("keystep", spec.Name == "msetex" ? 2 : 1);
    }

    private static void WriteKeyword(ReplyWriter reply, string keyword, int from, int last, int limit)
    {
        WritePart(reply, "begin_search"u8, "keyword"u8, fields: 2);
        reply.Field("keyword", keyword);
        reply.Field("startfrom", from);
        WriteRange(reply, last, step: 1, limit);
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
