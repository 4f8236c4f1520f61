using KvStore.Commands.Execution;
using KvStore.Commands.Views.Types;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Lists;

/// <summary>The commands that read a list.</summary>
internal static class ListReadCommands
{
    public static void Length(ref CommandContext context) => context.Reply.Integer(context.List(1).Elements.Count);

    public static void Index(ref CommandContext context)
    {
        var elements = context.List(1).Elements;
        var index = 0L;
        if (elements.Count > 0 && !context.TryInteger(2, out index))
            return;
        if (Resolve(index, elements.Count) is { } found)
            context.Reply.Bulk(elements[found].Value);
        else
            context.Reply.Null();
    }

    public static void Range(ref CommandContext context)
    {
        if (!context.TryInteger(2, out var start) || !context.TryInteger(3, out var stop))
            return;
        var elements = context.List(1).Elements;
        var (first, count) = Resolve(start, stop, elements.Count);
        WriteElements(context.Reply, elements.Forward(first, count), count);
    }

    public static void Position(ref CommandContext context)
    {
        if (!TryReadPosition(ref context, out var rank, out var count, out var maxLength))
            return;
        var elements = context.List(1).Elements;
        var end = rank > 0 ? ListEnd.Head : ListEnd.Tail;
        var skip = unchecked(rank > 0 ? rank : -rank);
        var compared = (int)Math.Min(maxLength == 0 ? long.MaxValue : maxLength, elements.Count);
        var mark = count < 0 ? 0 : context.Reply.BeginDeferred();
        var (distance, found) = (-1, 0);
        var wanted = context[2];
        for (var element = StoredList.From(end, elements, compared); element.MoveNext();)
        {
            distance++;
            if (!element.Value.SequenceEqual(wanted) || (skip > 1 && skip-- > 1))
                continue;
            context.Reply.Integer(end == ListEnd.Head ? distance : elements.Count - 1 - distance);
            if (++found == Math.Abs(count))
                break;
        }
        if (count >= 0)
            context.Reply.EndDeferredArray(mark, found);
        else if (found == 0)
            context.Reply.Null();
    }

    /// <summary>Replies with an array of elements, or throws before it builds one that is too long.</summary>
    public static void WriteElements(ReplyWriter reply, MemberList.Enumerator elements, int count)
    {
        var bytes = 0L;
        for (var element = elements; element.MoveNext();)
            bytes += ReplyMeter.SizeOf(reply, element.Value.Length);
        reply.ThrowIfTooLong(bytes);
        reply.Array(count);
        for (var element = elements; element.MoveNext();)
            reply.Bulk(element.Value);
    }

    /// <summary>Resolves an index that may count from the tail; null if it is outside the list.</summary>
    public static int? Resolve(long index, int length) =>
        index >= -length && index < length ? (int)(index < 0 ? index + length : index) : null;

    /// <summary>Resolves an inclusive range of such indices to the part that is inside the list.</summary>
    public static (int First, int Count) Resolve(long start, long stop, int length)
    {
        var first = start < 0 ? Math.Max(start + length, 0) : start;
        var last = stop < 0 ? stop + length : Math.Min(stop, length - 1);
        return first > last ? (0, 0) : ((int)first, (int)(last - first + 1));
    }

    // The count is -1 if the option is absent.
    private static bool TryReadPosition(ref CommandContext context, out long rank, out long count, out long maxLength)
    {
        (rank, count, maxLength) = (1, -1, 0);
        for (var i = 3; i < context.Count; i += 2)
        {
            var hasValue = i + 1 < context.Count;
            if (hasValue && context.Is(i, "RANK"u8))
            {
                if (!context.TryInteger(i + 1, out rank))
                    return false;
                if (rank != 0)
                    continue;
                context.Reply.Error(
                    "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to start from the end of the list"u8);
                return false;
            }
            if (hasValue && context.Is(i, "COUNT"u8))
            {
                if (!context.TryAtLeast(i + 1, 0, "ERR COUNT can't be negative"u8, out count))
                    return false;
            }
            else if (hasValue && context.Is(i, "MAXLEN"u8))
            {
                if (!context.TryAtLeast(i + 1, 0, "ERR MAXLEN can't be negative"u8, out maxLength))
                    return false;
            }
            else
            {
                context.Reply.Error(Errors.Syntax);
                return false;
            }
        }
        return true;
    }
}
