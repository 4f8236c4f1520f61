using KvStore.Commands.Execution;
using KvStore.Commands.Values.Json;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Documents;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Json;

/// <summary>A JSON command. It may throw <see cref="JsonRefusedException"/> until it writes.</summary>
internal delegate void JsonMethod(ref CommandContext context, JsonBudget budget);

/// <summary>Loads and saves documents. A command saves its edits last, so an error changes nothing.</summary>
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
            method(ref context, new JsonBudget(context.Time, context.Keyspace.Account));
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

    /// <summary>The root of a key's document, which is valid until that is written; null if there is none.</summary>
    public static JsonItem? Load(this ref CommandContext context, JsonBudget budget, int key = 1)
    {
        var documents = context.Keyspace.Collections(KeyType.Json);
        if (!documents.TryGet(context[key], JsonType.Member, out var entry))
            return null;
        var isLarge = entry.Value.Length > context.Facts.PatchedAboveBytes;
        budget.SpendBytes(entry.Value.Length);
        return RootOf(entry, isLarge, isLarge ? documents.ReadDocument(context[key]) : null, budget);
    }

    /// <summary>
    /// As <see cref="Load"/>, for a command that replaces or deletes what a path finds. For the root it does not read
    /// the old text, which may be cold or damaged, and returns a stand-in.
    /// </summary>
    public static JsonItem? LoadToReplace(this ref CommandContext context, JsonBudget budget, int key = 1)
    {
        if (key + 1 < context.Count && context[key + 1] is not [(byte)'$' or (byte)'.'])
            return context.Load(budget, key);
        return context.Keyspace.Collections(KeyType.Json).TryGet(context[key], JsonType.Member, out _)
            ? new("null"u8.ToArray(), budget)
            : null;
    }

    /// <summary>The root of a stored document, which is read in place if it is open, and copied otherwise.</summary>
    public static JsonItem RootOf(scoped in EntryView entry, bool isLarge, OpenDocument? open, JsonBudget budget)
    {
        var text = open?.Memory ?? entry.Value.ToArray();
        if (!isLarge)
            return new(text, budget);
        var outline = open?.Index as JsonOutline ?? new();
        open?.Index = outline;
        return new(text, budget) { Source = new(text, entry.Version, outline) };
    }

    /// <summary>The change to store. Its bounds ensure that a backup or a dump of it can be restored.</summary>
    public static DocumentChange Print(this ref CommandContext context, JsonItem root)
    {
        var maxBytes = context.Limits.MaxValueBytes - JsonDump.OverheadBytes;
        if (root.Source is { } source && source.OffsetOf(root.Text.Span) == 0)
            return new(source.Text, source.PatchOf(root, maxBytes));
        var text = new JsonOutput(maxBytes) { Account = context.Keyspace.Account }.TextOf(root);
        if (root.IsOpen)
            CompactJson.CheckDepth(text.Span);
        return new(text, Patch: null);
    }

    public static void Save(this ref CommandContext context, JsonItem root) =>
        context.Save(context[1], context.Print(root));

    public static void Save(this ref CommandContext context, ReadOnlySpan<byte> key, DocumentChange change)
    {
        var documents = context.Keyspace.Collections(KeyType.Json);
        if (change.Patch is { } patch)
            documents.PatchDocument(key, patch);
        else
            documents.Set(key, JsonType.Member, change.Text.Span);
    }
}

/// <summary>A new document, or a stored one with its patch.</summary>
internal readonly record struct DocumentChange(ReadOnlyMemory<byte> Text, Patch? Patch)
{
    public int Length => Patch?.Length ?? Text.Length;

    public ReadOnlyMemory<byte> ToWhole() => Patch is null ? Text : Patch.ApplyTo(Text.Span);
}
