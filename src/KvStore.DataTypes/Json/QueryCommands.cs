using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Values.Json;
using KvStore.Core.Storage.Documents;
using KvStore.Protocol.Resp;
using static KvStore.DataTypes.Json.Documents;

namespace KvStore.DataTypes.Json;

/// <summary>The commands that describe each match of a JSONPath, or the first match of a legacy path.</summary>
internal static class QueryCommands
{
    public static void Type(ref CommandContext context, JsonBudget budget)
    {
        if (context.HasResp3Shapes())
            context.Reply.Array(1);
        Describe(ref context, budget, new(), static (reply, item) => reply.Bulk(item.Kind switch
        {
            JsonKind.Null => "null"u8,
            JsonKind.Boolean => "boolean"u8,
            JsonKind.Number => item.Number.Integer is null ? "number"u8 : "integer"u8,
            JsonKind.String => "string"u8,
            JsonKind.Array => "array"u8,
            _ => "object"u8,
        }));
    }

    public static void StringLength(ref CommandContext context, JsonBudget budget) => Describe(
        ref context,
        budget,
        new(JsonKind.String, WrongKind("string"), NoKey, NoPath),
        static (reply, item) => reply.Integer(item.StringLength));

    public static void ArrayLength(ref CommandContext context, JsonBudget budget) =>
        Describe(ref context, budget, new(JsonKind.Array, NoPath + " or not an array", NoKey, NoPath), WriteCount);

    public static void ObjectLength(ref CommandContext context, JsonBudget budget) => Describe(
        ref context, budget, new(JsonKind.Object, WrongKind("object"), NoPath + " or not an object"), WriteCount);

    public static void ObjectKeys(ref CommandContext context, JsonBudget budget) =>
        Describe(ref context, budget, new(JsonKind.Object, NoPath + " or not an object", NoKey), static (reply, item) =>
        {
            item.Budget.Spend(item.Children.Count);
            reply.Array(item.Children.Count);
            foreach (var child in item.Children)
                reply.Bulk(CompactJson.Unquote(child.Name.Span));
        });

    public static void Resp(ref CommandContext context, JsonBudget budget) =>
        Describe(ref context, budget, new(NoMatch: NoPath), WriteResp);

    public static void ArrayIndex(ref CommandContext context, JsonBudget budget)
    {
        long start = 0, stop = 0;
        if (context.Count > 6)
            throw new JsonRefusedException(Errors.WrongArity(context.Spec));
        if ((context.Count > 4 && !context.TryInteger(4, out start))
            || (context.Count > 5 && !context.TryInteger(5, out stop)))
            return;
        var value = CompactJson.Parse(context[3], budget);
        if (context.StoredText(1).IsEmpty)
            throw new JsonRefusedException(NoPath);
        // The value has been rounded, so an element is too.
        bool IsMatch(JsonItem element) => value.IsEqualTo(
            ExactNumber.IsIn(element.Text.Span) ? CompactJson.Parse(element.Text.Span, budget) : element);
        Describe(ref context, budget, new(JsonKind.Array, WrongKind("array"), NoMatch: NoPath), (reply, item) =>
        {
            var count = item.Children.Count;
            var first = ArrayCommands.Nearest(start, count);
            var end = stop == 0 ? count : PathSegment.Slice.Clamp(stop, count);
            reply.Integer(first < end ? item.Children.FindIndex(first, end - first, IsMatch) : -1);
        });
    }

    public static void Memory(ref CommandContext context, JsonBudget budget)
    {
        if (!context.StoredText(2).IsEmpty)
            Describe(ref context, budget, new(NoMatch: NoPath), static (to, item) => to.Integer(item.Text.Length));
        else if (context.PathAt(3, budget).IsLegacy)
            context.Reply.Integer(0);
        else
            context.Reply.Array(0);
    }

    public static void WriteNumber(ReplyWriter reply, JsonNumber number)
    {
        if (number.Signed is { } integer)
        {
            reply.Integer(integer);
            return;
        }
        var text = Encoding.ASCII.GetBytes(number.ToString()).AsSpan();
        reply.Double(text.EndsWith(".0"u8) ? text[..^2] : text);
    }

    private static void WriteCount(ReplyWriter reply, JsonItem item) => reply.Integer(item.Count);

    private static void WriteResp(ReplyWriter reply, JsonItem item)
    {
        item.Budget.Spend();
        switch (item.Kind)
        {
            case JsonKind.Null:
                reply.Null();
                return;
            case JsonKind.Boolean:
                reply.Simple(item.Text.Span);
                return;
            case JsonKind.Number:
                WriteNumber(reply, item.Number);
                return;
            case JsonKind.String:
                reply.Bulk(item.Unquote());
                return;
        }
        var isObject = item.Kind == JsonKind.Object;
        reply.Array(1 + (item.Children.Count * (isObject ? 2 : 1)));
        reply.Simple(item.Text.Span[..1]);
        foreach (var child in item.Children)
        {
            if (isObject)
                reply.Bulk(CompactJson.Unquote(child.Name.Span));
            WriteResp(reply, child);
        }
    }

    private static void Describe(
        ref CommandContext context, JsonBudget budget, Query query, Action<ReplyWriter, JsonItem> write)
    {
        var (key, reply) = (context.Spec.Keys.First, context.Reply);
        var path = context.PathAt(key + 1, budget);
        if (context.Load(budget, key) is not { } root)
        {
            WriteAbsent(reply, path.IsLegacy ? null : query.NoDocument);
            return;
        }
        var found = path.Find(root);
        if (!path.IsLegacy)
            reply.Array(found.Count);
        else if (found.Count == 0)
            WriteAbsent(reply, query.NoMatch);
        foreach (var item in path.IsLegacy ? found.Take(1) : found)
        {
            if (query.Kind is null || item.Kind == query.Kind)
                write(reply, item);
            else
                WriteAbsent(reply, path.IsLegacy ? query.OtherKind : null);
        }
    }

    private static void WriteAbsent(ReplyWriter reply, string? error)
    {
        if (error is null)
            reply.Null();
        else
            reply.Error(error);
    }

    /// <summary>A command's errors, which differ in RedisJSON. Where it has none, the reply is null.</summary>
    /// <param name="Kind">The kind of value that it describes; null for all.</param>
    /// <param name="OtherKind">A legacy path matches another kind.</param>
    /// <param name="NoDocument">The key of a JSONPath does not exist.</param>
    /// <param name="NoMatch">A legacy path matches nothing.</param>
    private sealed record Query(
        JsonKind? Kind = null, string? OtherKind = null, string? NoDocument = null, string? NoMatch = null);
}
