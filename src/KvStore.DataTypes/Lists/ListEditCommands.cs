using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Views.Types;
using KvStore.Core.Storage;

namespace KvStore.DataTypes.Lists;

/// <summary>The commands that change a list by index or by value.</summary>
internal static class ListEditCommands
{
    /// <summary>LSET keeps the element's position, so two concurrent calls leave one element and not two.</summary>
    public static void Set(ref CommandContext context)
    {
        var list = context.List(1);
        var elements = list.Elements;
        if (elements.Count == 0)
        {
            context.Reply.Error("ERR no such key"u8);
            return;
        }
        if (!context.TryInteger(2, out var index) || !context.AreElements(3))
            return;
        if (ListReadCommands.Resolve(index, elements.Count) is not { } found)
        {
            context.Reply.Error("ERR index out of range"u8);
            return;
        }
        list.Set(elements[found].Name, context[3]);
        context.Reply.Ok();
    }

    public static void Insert(ref CommandContext context)
    {
        var isAfter = context.Is(2, "AFTER"u8);
        if (!isAfter && !context.Is(2, "BEFORE"u8))
        {
            context.Reply.Error(Errors.Syntax);
            return;
        }
        if (!context.AreElements(4))
            return;
        var list = context.List(1);
        var elements = list.Elements;
        var length = elements.Count;
        var pivot = Find(elements, context[3]);
        if (pivot >= 0)
            list.Insert(isAfter ? pivot + 1 : pivot, context[4]);
        context.Reply.Integer(length == 0 ? 0 : pivot < 0 ? -1 : length + 1);
    }

    public static void Remove(ref CommandContext context)
    {
        if (!context.TryInteger(2, out var count))
            return;
        var lists = context.Keyspace.Collections(KeyType.List);
        var elements = lists.Members(context[1]);
        var value = context[3];
        // Runs are fastest in ascending order, so a search from the tail only finds where to begin.
        var first = count < 0 ? elements.Count : 0;
        var (matches, rank) = (0L, elements.Count - 1);
        for (var walk = elements.Backward(rank, first); -matches > count && walk.MoveNext(); rank--)
        {
            if (walk.Value.SequenceEqual(value))
                (first, matches) = (rank, matches + 1);
        }
        var limit = count < 0 ? matches : count == 0 ? long.MaxValue : count;
        using var found = lists.NewBatch(EntryKind.Deleted);
        for (var walk = elements.Forward(first, elements.Count - first); found.Count < limit && walk.MoveNext();)
        {
            if (walk.Value.SequenceEqual(value))
                found.Add(walk.Name);
        }
        lists.Write(context[1], found);
        context.Reply.Integer(found.Count);
    }

    public static void Trim(ref CommandContext context)
    {
        if (!context.TryInteger(2, out var start) || !context.TryInteger(3, out var stop))
            return;
        var list = context.List(1);
        var length = list.Elements.Count;
        // A range that is empty in any list means DEL. A consumer's "LTRIM key 100 -1" does not, even if it leaves
        // nothing here: a DEL would also remove what the other side of a partition pushed.
        if (length > 0 && start > stop && (start < 0) == (stop < 0))
        {
            context.Keyspace.Delete(context[1]);
        }
        else
        {
            var (first, count) = ListReadCommands.Resolve(start, stop, length);
            if (context.RemovesInSlices(length - count))
            {
                var head = new MemberRange(list.Elements, 0, first);
                var tail = new MemberRange(list.Elements, first + count, length - first - count, isDescending: true);
                context.Begin(new SlicedTrim(KeyType.List, static (reply, _) => reply.Ok(), head, tail)
                {
                    Events = [ListType.Trimmed],
                });
                return;
            }
            list.Remove(ListEnd.Head, first);
            list.Remove(ListEnd.Tail, length - first - count);
        }
        if (length > 0)
            context.Notify(ListType.Trimmed, context[1]);
        context.Reply.Ok();
    }

    // Returns the index of the first match; -1 if there is none.
    private static int Find(in MemberList elements, ReadOnlySpan<byte> value)
    {
        for (var (walk, index) = (elements.GetEnumerator(), 0); walk.MoveNext(); index++)
        {
            if (walk.Value.SequenceEqual(value))
                return index;
        }
        return -1;
    }
}
