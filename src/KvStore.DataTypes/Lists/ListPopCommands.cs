using System.Runtime.CompilerServices;
using KvStore.Commands.Execution;
using KvStore.Commands.Views.Types;
using KvStore.Core.Storage;

namespace KvStore.DataTypes.Lists;

/// <summary>
/// The commands that take from an end of a list. They reply before they remove, so a reply that is too long takes
/// nothing. They never delete the key itself, which would also delete what the other side of a partition pushed.
/// </summary>
internal static class ListPopCommands
{
    public static void LeftPop(ref CommandContext context) => Pop(ref context, ListEnd.Head);

    public static void RightPop(ref CommandContext context) => Pop(ref context, ListEnd.Tail);

    public static void BlockingLeftPop(ref CommandContext context) => PopOrWait(ref context, ListEnd.Head);

    public static void BlockingRightPop(ref CommandContext context) => PopOrWait(ref context, ListEnd.Tail);

    public static void MultiPop(ref CommandContext context)
    {
        if (TryReadMultiPop(ref context, 1, out var keys, out var end, out var count)
            && !TryPopFirst(ref context, keys, end, count))
            context.Reply.NullArray();
    }

    public static void BlockingMultiPop(ref CommandContext context)
    {
        if (TryReadMultiPop(ref context, 2, out var keys, out var end, out var count)
            && BlockingCommand.TryReadSeconds(ref context, 1, out var timeoutMs)
            && !TryPopFirst(ref context, keys, end, count)
            && !BlockingCommand.TryWait(ref context, KeyType.List, keys, timeoutMs))
            context.Reply.NullArray();
    }

    private static void Pop(ref CommandContext context, ListEnd end)
    {
        if (context.Count == 2 && context.Keyspace.Collections(KeyType.List).OpenPlain(context[1]) is { } plain)
        {
            context.Reply.Bulk(plain.Peek(end == ListEnd.Tail));
            plain.DeletePeeked();
        }
        else
        {
            PopAny(ref context, end);
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void PopAny(ref CommandContext context, ListEnd end)
    {
        if (context.Count > 3)
        {
            context.Reply.Error(Errors.WrongArity(context.Spec));
            return;
        }
        var count = 0L;
        if (context.Count == 3 && !context.TryAtLeast(2, 0, "ERR value is out of range, must be positive"u8, out count))
            return;
        var list = context.List(1);
        var elements = list.Elements;
        if (context.Count == 2 && elements.Count == 0)
            context.Reply.Null();
        else if (context.Count == 2)
            PopOne(ref context, list, elements, end);
        else if (elements.Count == 0)
            context.Reply.NullArray();
        else
            PopMany(ref context, list, elements, end, count);
    }

    private static void PopOrWait(ref CommandContext context, ListEnd end)
    {
        var keys = new KeyPositions(1, context.Count - 2, 1);
        if (BlockingCommand.TryReadSeconds(ref context, context.Count - 1, out var timeoutMs)
            && !TryPopFirst(ref context, keys, end, count: null)
            && !BlockingCommand.TryWait(ref context, KeyType.List, keys, timeoutMs))
            context.Reply.NullArray();
    }

    // Pops from the first list that exists. Returns false, without a reply, if there is none.
    private static bool TryPopFirst(ref CommandContext context, KeyPositions keys, ListEnd end, long? count)
    {
        for (var i = keys.First; i <= keys.Last; i++)
        {
            var list = context.List(i);
            var elements = list.Elements;
            if (elements.Count == 0)
                continue;
            context.Reply.Array(2);
            context.Reply.Bulk(context[i]);
            if (count is { } wanted)
                PopMany(ref context, list, elements, end, wanted);
            else
                PopOne(ref context, list, elements, end);
            context.Notify(ListType.Popped(end), context[i]);
            return true;
        }
        return false;
    }

    private static void PopOne(ref CommandContext context, scoped StoredList list, in MemberList elements, ListEnd end)
    {
        var element = elements[StoredList.IndexOf(end, elements)];
        context.Reply.Bulk(element.Value);
        list.Remove(element.Name);
    }

    private static void PopMany(
        ref CommandContext context, scoped StoredList list, in MemberList elements, ListEnd end, long wanted)
    {
        var count = (int)Math.Min(wanted, elements.Count);
        ListReadCommands.WriteElements(context.Reply, StoredList.From(end, elements, count), count);
        list.Remove(end, count);
    }

    private static bool TryReadMultiPop(
        ref CommandContext context, int first, out KeyPositions keys, out ListEnd end, out long count)
    {
        var isValid = Members.MultiPop.TryRead(ref context, first, "LEFT"u8, "RIGHT"u8, out var pop);
        (keys, end, count) = (pop.Keys, pop.FromLast ? ListEnd.Tail : ListEnd.Head, pop.Count);
        return isValid;
    }
}
