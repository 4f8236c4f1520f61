using KvStore.Commands.Execution;
using KvStore.Commands.Values.Json;

namespace KvStore.DataTypes.Json;

/// <summary>The commands that change arrays.</summary>
internal static class ArrayCommands
{
    /// <summary>The element nearest to an index, which counts from the end if it is negative; 0 if empty.</summary>
    public static int Nearest(long index, int count) =>
        Math.Min(PathSegment.Slice.Clamp(index, count), Math.Max(count - 1, 0));

    public static void Append(ref CommandContext context, JsonBudget budget) => Add(ref context, budget, index: null);

    public static void Insert(ref CommandContext context, JsonBudget budget)
    {
        if (context.TryInteger(3, out var index))
            Add(ref context, budget, index);
    }

    public static void Pop(ref CommandContext context, JsonBudget budget)
    {
        var hasFormat = context.Count > 3 && context.Is(2, "FORMAT"u8);
        var expansion = hasFormat ? context.ExpansionAt(3, "STRINGS"u8) : Expansion.None;
        if (hasFormat && !context.HasResp3Shapes())
            throw new JsonRefusedException(ExpandedReply.NeedsResp3);
        var (pathIndex, index) = (hasFormat ? 4 : 2, -1L);
        if (context.Count > pathIndex + 1 && !context.TryInteger(pathIndex + 1, out index))
            return;
        var edit = new MatchEdit(ref context, budget, JsonKind.Array, pathIndex) { IsBackwards = true };
        if (edit.IsLegacy && expansion != Expansion.None)
            throw new JsonRefusedException("ERR Legacy paths are supported only with FORMAT STRINGS");
        var output = GetCommands.OutputOf(ref context);
        edit.Run<ReadOnlyMemory<byte>>(
            ref context,
            array =>
            {
                if (array.Count == 0)
                    return null;
                var at = Nearest(index, array.Count);
                var text = new JsonOutput(array.Text.Length).TextOf(array.At(at));
                budget.SpendBytes(text.Length);
                array.Splice(at, removed: 1);
                return text;
            },
            (reply, text) => ExpandedReply.Write(reply, new(text, budget), expansion, output));
    }

    public static void Trim(ref CommandContext context, JsonBudget budget)
    {
        if (!context.TryInteger(3, out var start) || !context.TryInteger(4, out var stop))
            return;
        new MatchEdit(ref context, budget, JsonKind.Array).Run(ref context, array =>
        {
            var count = array.Count;
            var end = Math.Min(Nearest(stop, count) + 1, count);
            array.Splice(end, count - end);
            array.Splice(0, Math.Min(PathSegment.Slice.Clamp(start, count), end));
            return array.Count;
        });
    }

    private static void Add(ref CommandContext context, JsonBudget budget, long? index)
    {
        List<JsonItem> values = [];
        for (var i = index is null ? 3 : 4; i < context.Count; i++)
            values.Add(CompactJson.Parse(context[i], budget));
        new MatchEdit(ref context, budget, JsonKind.Array).Run(ref context, array =>
        {
            var at = (index < 0 ? index + array.Count : index) ?? array.Count;
            if (at < 0 || at > array.Count)
                throw new JsonRefusedException("ERR index out of bounds");
            budget.Spend(values.Count);
            array.Splice((int)at, removed: 0, [.. values]);
            return array.Count;
        });
    }
}
