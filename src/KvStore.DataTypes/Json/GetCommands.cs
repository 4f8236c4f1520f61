using KvStore.Commands.Execution;
using KvStore.Commands.Values.Json;
using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Json;

/// <summary>The commands that reply with JSON text.</summary>
internal static class GetCommands
{
    public static void Get(ref CommandContext context, JsonBudget budget)
    {
        var text = context.StoredText(1);
        if (text.IsEmpty)
        {
            context.Lookups.Misses++;
            context.Reply.Null();
            return;
        }
        context.Lookups.Hits++;
        if (context.Count > 3 || !TryReplyPlain(ref context, context.Count == 3 ? context[2] : "."u8, text, budget))
            GetPaths(ref context, context.Load(budget)!);
    }

    public static void MultiGet(ref CommandContext context, JsonBudget budget)
    {
        var last = context.Count - 1;
        var path = context.PathAt(last, budget);
        context.Reply.Array(last - 1);
        for (var key = 1; key < last; key++)
        {
            var text = context.Keyspace.TypeOf(context[key]) == KeyType.Json ? context.StoredText(key) : default;
            if (!text.IsEmpty && TryReplyPlain(ref context, context[last], text, budget))
                continue;
            if (!text.IsEmpty && Select(context.Load(budget, key)!, path, path.IsLegacy) is { } found)
                context.Reply.Bulk(OutputOf(ref context).TextOf(found).Span);
            else
                context.Reply.Null();
        }
    }

    public static JsonOutput OutputOf(ref CommandContext context) =>
        new(context.Limits.MaxReplyBytes, "kv.limits.reply") { Account = context.Keyspace.Account };

    private static JsonItem? Select(JsonItem root, JsonPath path, bool isLegacy) =>
        isLegacy ? path.Find(root).FirstOrDefault() : JsonItem.ArrayOf(path.Find(root), root.Budget);

    private static bool TryReplyPlain(
        ref CommandContext context, scoped ReadOnlySpan<byte> path, scoped ReadOnlySpan<byte> text, JsonBudget budget)
    {
        text = PlainPath.Find(text, path, budget);
        if (text.IsEmpty)
            return false;
        if (path[0] != '$')
        {
            context.Reply.Bulk(text);
            return true;
        }
        if (context.Reply.Format == ReplyFormat.Text)
            return false;
        var array = context.Reply.BulkToFill(text.Length + 2);
        (array[0], array[^1]) = ((byte)'[', (byte)']');
        text.CopyTo(array[1..]);
        return true;
    }

    private static void GetPaths(ref CommandContext context, JsonItem root)
    {
        var (output, expansion) = (OutputOf(ref context), Expansion.None);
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
                expansion = FormatAt(ref context, ++i, followsPath: paths.Count > 0);
            else if (!context.Is(i, "NOESCAPE"u8))
                paths.Add((context[i].ToArray(), context.PathAt(i, root.Budget)));
        }
        if (paths.Count == 0)
            paths.Add(([], JsonPath.LegacyRoot));
        if (expansion == Expansion.None)
        {
            context.Reply.Bulk(output.TextOf(Combine(root, paths)).Span);
            return;
        }
        context.Reply.Array(paths.Count);
        foreach (var (_, path) in paths)
            ExpandedReply.WriteArray(context.Reply, path.Find(root), expansion, output);
    }

    private static JsonItem Combine(JsonItem root, List<(byte[] Text, JsonPath Path)> paths)
    {
        var isLegacy = paths.TrueForAll(static p => p.Path.IsLegacy);
        JsonItem Find(JsonPath path) =>
            Select(root, path, isLegacy) ?? throw new JsonRefusedException(Documents.NoPath);
        var named = paths.DistinctBy(static p => p.Text, BytesComparer.Instance)
            .Select(p => Find(p.Path).Named(CompactJson.Quote(p.Text)));
        return paths is [var only] ? Find(only.Path) : JsonItem.ObjectOf([.. named], root.Budget);
    }

    // In RESP2, RedisJSON ignores the option after a path.
    private static Expansion FormatAt(ref CommandContext context, int index, bool followsPath)
    {
        if (!context.HasResp3Shapes() && !followsPath)
            throw new JsonRefusedException(ExpandedReply.NeedsResp3);
        var expansion = context.ExpansionAt(index, "STRING"u8);
        return context.HasResp3Shapes() ? expansion : Expansion.None;
    }

    private static byte[] OptionAt(ref CommandContext context, int index) => index < context.Count
        ? context[index].ToArray()
        : throw new JsonRefusedException(Errors.WrongArity(context.Spec));
}
