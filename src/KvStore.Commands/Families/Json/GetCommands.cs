using KvStore.Commands.Execution;
using KvStore.Commands.Values.Json;
using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Families.Json;

/// <summary>The commands that reply with JSON text.</summary>
internal static class GetCommands
{
    public static void Get(ref CommandContext context, JsonBudget budget)
    {
        var text = context.StoredText(1);
        if (text.IsEmpty)
        {
            context.Counters.Misses++;
            context.Reply.Null();
            return;
        }
        context.Counters.Hits++;
        if (context.Count > 3 || !TryReplyRoot(ref context, context.Count == 3 ? context[2] : "."u8, text))
            GetPaths(ref context, Documents.Copy(text, budget));
    }

    public static void MultiGet(ref CommandContext context, JsonBudget budget)
    {
        var last = context.Count - 1;
        var path = context.PathAt(last, budget);
        context.Reply.Array(last - 1);
        for (var key = 1; key < last; key++)
        {
            var text = context.Keyspace.TypeOf(context[key]) == KeyType.Json ? context.StoredText(key) : default;
            if (!text.IsEmpty && TryReplyRoot(ref context, context[last], text))
                continue;
            if (!text.IsEmpty && Select(Documents.Copy(text, budget), path, path.IsLegacy) is { } found)
                context.Reply.Bulk(OutputOf(ref context).TextOf(found).Span);
            else
                context.Reply.Null();
        }
    }

    private static JsonOutput OutputOf(ref CommandContext context) =>
        new(context.Limits.MaxReplyBytes, "kv.limits.reply");

    private static JsonItem? Select(JsonItem root, JsonPath path, bool isLegacy) =>
        isLegacy ? path.Find(root).FirstOrDefault() : JsonItem.ArrayOf(path.Find(root), root.Budget);

    // The root is copied without parsing.
    private static bool TryReplyRoot(
        ref CommandContext context, scoped ReadOnlySpan<byte> path, scoped ReadOnlySpan<byte> text)
    {
        if (path is [(byte)'.'])
        {
            context.Reply.Bulk(text);
            return true;
        }
        if (path is not [(byte)'$'] || context.Reply.Format == ReplyFormat.Text)
            return false;
        var array = context.Reply.BulkToFill(text.Length + 2);
        (array[0], array[^1]) = ((byte)'[', (byte)']');
        text.CopyTo(array[1..]);
        return true;
    }

    private static void GetPaths(ref CommandContext context, JsonItem root)
    {
        var output = OutputOf(ref context);
        List<(byte[] Text, JsonPath Path)> paths = [];
        for (var i = 2; i < context.Count; i++)
        {
            if (context.Is(i, "INDENT"u8))
                output.Indent = OptionAt(ref context, ++i);
            else if (context.Is(i, "NEWLINE"u8))
                output.Newline = OptionAt(ref context, ++i);
            else if (context.Is(i, "SPACE"u8))
                output.Space = OptionAt(ref context, ++i);
            else if (context.Is(i, "FORMAT"u8) && i + 1 < context.Count)
                throw new JsonRefusedException("ERR FORMAT argument is not supported");
            else if (!context.Is(i, "NOESCAPE"u8))
                paths.Add((context[i].ToArray(), context.PathAt(i, root.Budget)));
        }
        var isLegacy = paths.TrueForAll(static p => p.Path.IsLegacy);
        JsonItem Find(JsonPath path) =>
            Select(root, path, isLegacy) ?? throw new JsonRefusedException(Documents.NoPath);
        var named = paths.DistinctBy(static p => p.Text, BytesComparer.Instance)
            .Select(p => Find(p.Path).Named(CompactJson.Quote(p.Text)));
        var result = paths.Count switch
        {
            0 => root,
            1 => Find(paths[0].Path),
            _ => JsonItem.ObjectOf([.. named], root.Budget),
        };
        context.Reply.Bulk(output.TextOf(result).Span);
    }

    private static byte[] OptionAt(ref CommandContext context, int index) => index < context.Count
        ? context[index].ToArray()
        : throw new JsonRefusedException(Errors.WrongArity(context.Spec));
}
