using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Values.Json;
using KvStore.Core.Memory;

namespace KvStore.DataTypes.Json;

/// <summary>The commands that add, replace and remove values of any kind.</summary>
internal static class PutCommands
{
    private enum Mode
    {
        Set,
        IfAbsent,
        IfPresent,
        Merge,
    }

    public static void Set(ref CommandContext context, JsonBudget budget) =>
        PutOne(ref context, budget, ReadOptions(ref context, Mode.Set));

    public static void Merge(ref CommandContext context, JsonBudget budget) =>
        PutOne(ref context, budget, ReadOptions(ref context, Mode.Merge));

    public static void MultiSet(ref CommandContext context, JsonBudget budget)
    {
        if (context.Count % 3 != 1)
            throw new JsonRefusedException(Errors.WrongArity(context.Spec));
        var edits = new OrderedDictionary<byte[], (JsonItem? Root, DocumentChange Change)>(BytesComparer.Instance);
        var (hasSetAll, bytes) = (true, 0L);
        for (var i = 1; i < context.Count; i += 3)
        {
            var key = context[i].ToArray();
            var (old, earlier) = edits.GetValueOrDefault(key);
            old ??= context.LoadToReplace(budget, i);
            var path = context.PathAt(i + 1, budget);
            // Filters compare texts, which do not show the earlier parts' changes.
            if (earlier.Length > 0 && (earlier.Patch is null || path.HasFilter))
                old = new(earlier.ToWhole(), budget);
            budget.SpendBytes(earlier.Length);
            var root = Put(old, path, CompactJson.Parse(context[i + 2], budget), Mode.Set);
            hasSetAll &= root is not null;
            if (root is null)
                continue;
            edits[key] = (root, context.Print(root));
            bytes += edits[key].Change.Length - earlier.Length;
            // Short paths can rewrite large documents. This keeps the write within the size of an MSET.
            if (bytes > context.Limits.MaxRequestBytes)
                throw JsonRefusedException.Limit("the documents together exceed kv.limits.request; set fewer keys");
            context.Keyspace.Account.ChargeWrite(bytes);
        }
        foreach (var (key, edit) in edits)
            context.Save(key, edit.Change);
        Acknowledge(ref context, hasSetAll);
    }

    public static void Delete(ref CommandContext context, JsonBudget budget)
    {
        var path = context.PathAt(2, budget);
        if (context.LoadToReplace(budget) is not { } root)
        {
            context.Reply.Integer(0);
            return;
        }
        path.Find(root).ForEach(static item => item.IsRemoved = true);
        var count = path.IsRoot ? 1 : root.Prune();
        if (path.IsRoot || (count > 0 && root.Count == 0))
            context.Keyspace.Delete(context[1]);
        else if (count > 0)
            context.Save(root);
        context.Reply.Integer(count);
    }

    public static void Clear(ref CommandContext context, JsonBudget budget)
    {
        if (context.Count > 3)
            throw new JsonRefusedException(Errors.WrongArity(context.Spec));
        var root = context.Load(budget) ?? throw new JsonRefusedException(Documents.NoKey);
        var found = context.PathAt(2, budget).Find(root).FindAll(static item =>
            item.IsContainer ? item.Text.Length > 2 : item is { Kind: JsonKind.Number, Number.Real: not 0 });
        foreach (var item in found)
            item.Replace((byte[])(item.IsContainer ? [item.Text.Span[0], item.Text.Span[^1]] : [(byte)'0']));
        if (found.Count > 0)
            context.Save(root);
        context.Reply.Integer(found.Count);
    }

    // FPHA asks RedisJSON to save memory with narrow floats. Text has no use for them, so numbers keep their precision.
    private static Mode ReadOptions(ref CommandContext context, Mode mode)
    {
        for (var i = 4; i < context.Count; i++)
        {
            if (mode == Mode.Set && (context.Is(i, "NX"u8) || context.Is(i, "XX"u8)))
                mode = context.Is(i, "NX"u8) ? Mode.IfAbsent : Mode.IfPresent;
            else if (context.Is(i, "FORMAT"u8))
                CheckChoice(ref context, ++i, ["JSON", "STRING"], "ERR wrong format");
            else if (mode != Mode.Merge && context.Is(i, "FPHA"u8))
                CheckChoice(ref context, ++i, ["BF16", "FP16", "FP32", "FP64"], "ERR invalid FPHA type");
            else
                throw new JsonRefusedException(Encoding.ASCII.GetString(Errors.Syntax));
        }
        return mode;
    }

    private static void CheckChoice(ref CommandContext context, int index, string[] choices, string error)
    {
        if (index == context.Count)
            throw new JsonRefusedException(Errors.WrongArity(context.Spec));
        if (!choices.Contains(context.Text(index), StringComparer.OrdinalIgnoreCase))
            throw new JsonRefusedException(error);
    }

    private static void PutOne(ref CommandContext context, JsonBudget budget, Mode mode)
    {
        var old = mode == Mode.Merge ? context.Load(budget) : context.LoadToReplace(budget);
        var root = Put(old, context.PathAt(2, budget), CompactJson.Parse(context[3], budget, KeptDigits.Marked), mode);
        if (root is not null)
            context.Save(root);
        Acknowledge(ref context, root is not null);
    }

    private static void Acknowledge(ref CommandContext context, bool isDone)
    {
        if (isDone)
            context.Reply.Ok();
        else
            context.Reply.Null();
    }

    // Returns the new document, or null if nothing was set.
    private static JsonItem? Put(JsonItem? root, JsonPath path, JsonItem value, Mode mode)
    {
        if (root is null)
        {
            return mode == Mode.IfPresent ? null
                : path.IsRoot ? value
                : throw new JsonRefusedException("ERR new objects must be created at the root");
        }
        var found = path.Find(root);
        if (found.Count == 0)
            return mode != Mode.IfPresent && TryAdd(root, path, value) ? root : null;
        if (mode == Mode.IfAbsent)
            return path.IsStatic ? null : throw NotStatic();
        foreach (var item in found)
        {
            if (mode == Mode.Merge)
                item.Merge(value);
            else
                item.Replace(value.Text);
        }
        return root;
    }

    private static bool TryAdd(JsonItem root, JsonPath path, JsonItem value)
    {
        if (!path.IsStatic)
            throw NotStatic();
        if (path.Segments[^1] is not PathSegment.Names last)
            throw new JsonRefusedException("ERR array index out of range");
        if (path.Parent.Find(root) is not [{ Kind: JsonKind.Object } parent])
            return false;
        parent.Splice(parent.Count, removed: 0, value.Named(last.All[0]));
        return true;
    }

    private static JsonRefusedException NotStatic() => new("ERR wrong static path");
}
