using KvStore.Commands.Execution;
using KvStore.Commands.Values.Json;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Families.Json;

/// <summary>A JSON command. It may throw <see cref="JsonRefusedException"/> until it writes.</summary>
internal delegate void JsonMethod(ref CommandContext context, JsonBudget budget);

/// <summary>Loads and saves documents. A command edits a copy and saves it last, so an error changes nothing.</summary>
internal static class Documents
{
    public const string NoKey = "ERR could not perform this operation on a key that doesn't exist";
    public const string NoPath = "ERR Path does not exist";

    public static string WrongKind(string expected) => $"WRONGTYPE wrong type of path value - expected {expected}";

    /// <summary>Gives a command its budget, and replies with its refusal.</summary>
    public static CommandMethod Guard(JsonMethod method) => (ref CommandContext context) =>
    {
        try
        {
            method(ref context, new JsonBudget(context.Time));
        }
        catch (JsonRefusedException refusal)
        {
            context.Reply.Rollback();
            if (refusal.IsLimit)
                context.ExceedLimit(refusal.Message);
            else
                context.Reply.Error(refusal.Message);
        }
    };

    /// <summary>True for text clients too: other nodes answer them in RESP3, and every node must reply alike.</summary>
    public static bool HasResp3Shapes(this ref CommandContext context) => context.Reply.Format != ReplyFormat.Resp2;

    /// <summary>The path in an argument; the legacy root if the command ends before it.</summary>
    public static JsonPath PathAt(this ref CommandContext context, int index, JsonBudget budget) =>
        index < context.Count ? PathParser.Parse(context[index], budget) : JsonPath.LegacyRoot;

    /// <summary>The stored text, which is valid until the next write; empty if the key does not exist.</summary>
    public static ReadOnlySpan<byte> StoredText(this scoped ref CommandContext context, int key) =>
        context.Keyspace.Collections(KeyType.Json).TryGet(context[key], JsonType.Member, out var entry)
            ? entry.Value
            : default;

    public static JsonItem? Load(this ref CommandContext context, JsonBudget budget, int key = 1) =>
        context.StoredText(key) is { IsEmpty: false } text ? Copy(text, budget) : null;

    public static JsonItem Copy(ReadOnlySpan<byte> text, JsonBudget budget)
    {
        budget.SpendBytes(text.Length);
        return new(text.ToArray(), budget);
    }

    /// <summary>The text to store. Its bounds ensure that a backup or a dump of it can be restored.</summary>
    public static ReadOnlyMemory<byte> Print(this ref CommandContext context, JsonItem root)
    {
        var text = new JsonOutput(context.Limits.MaxValueBytes - JsonDump.OverheadBytes).TextOf(root);
        if (root.IsOpen)
            CompactJson.CheckDepth(text.Span);
        return text;
    }

    public static void Save(this ref CommandContext context, JsonItem root) =>
        context.Save(context[1], context.Print(root).Span);

    public static void Save(this ref CommandContext context, ReadOnlySpan<byte> key, ReadOnlySpan<byte> text) =>
        context.Keyspace.Collections(KeyType.Json).Set(key, JsonType.Member, text);
}
