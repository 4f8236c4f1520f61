using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Types;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Lists;

/// <summary>The commands that add to an end of a list: pushes, and moves from another list.</summary>
internal static class ListPushCommands
{
    public static void LeftPush(ref CommandContext context) => Push(ref context, ListEnd.Head);

    public static void RightPush(ref CommandContext context) => Push(ref context, ListEnd.Tail);

    public static void LeftPushIfExists(ref CommandContext context) => PushIfExists(ref context, ListEnd.Head);

    public static void RightPushIfExists(ref CommandContext context) => PushIfExists(ref context, ListEnd.Tail);

    public static void Move(ref CommandContext context)
    {
        if (context.TryEnd(3, out var from) && context.TryEnd(4, out var to) && !TryMove(ref context, from, to))
            context.Reply.Null();
    }

    public static void RightPopLeftPush(ref CommandContext context)
    {
        if (!TryMove(ref context, ListEnd.Tail, ListEnd.Head))
            context.Reply.Null();
    }

    public static void BlockingMove(ref CommandContext context)
    {
        if (context.TryEnd(3, out var from) && context.TryEnd(4, out var to))
            MoveOrWait(ref context, from, to);
    }

    public static void BlockingRightPopLeftPush(ref CommandContext context) =>
        MoveOrWait(ref context, ListEnd.Tail, ListEnd.Head);

    private static void Push(ref CommandContext context, ListEnd end)
    {
        if (!context.AreElements(2))
            return;
        WriteLimit.Check(context[1].Length, context.Count - 2);
        var list = context.List(1);
        var length = context.Count == 3 ? list.Push(end, context[2]) : list.Push(end, new Pushed(context.Arguments));
        context.Reply.Integer(length);
    }

    private static void PushIfExists(ref CommandContext context, ListEnd end)
    {
        if (context.List(1).Elements.Count == 0)
            context.Reply.Integer(0);
        else
            Push(ref context, end);
    }

    private static void MoveOrWait(ref CommandContext context, ListEnd from, ListEnd to)
    {
        if (BlockingCommand.TryReadSeconds(ref context, context.Count - 1, out var timeoutMs)
            && !TryMove(ref context, from, to)
            && !BlockingCommand.TryWait(ref context, KeyType.List, KeyPositions.OneKey, timeoutMs))
            context.Reply.Null();
    }

    // Returns false, without a reply, if the source is empty.
    private static bool TryMove(ref CommandContext context, ListEnd from, ListEnd to)
    {
        var source = context.List(1);
        var destination = context.List(2);
        if (source.Elements.Count == 0)
            return false;
        // The first look at the destination may expire it, which is a write.
        _ = destination.Elements;
        var elements = source.Elements;
        var element = elements[StoredList.IndexOf(from, elements)].Value;
        context.Reply.Bulk(element);
        // The push comes first, so that rotating a list of one element does not end the key and its expiry.
        destination.Push(to, element);
        source.Remove(from, count: 1);
        context.Notify(ListType.Pushed(to), context[2]);
        context.Notify(ListType.Popped(from), context[1]);
        return true;
    }

    /// <summary>The arguments after the key.</summary>
    private readonly ref struct Pushed(RequestArguments arguments) : IElements
    {
        private readonly RequestArguments _arguments = arguments;

        public int Count => _arguments.Count - 2;

        public ReadOnlySpan<byte> this[int index] => _arguments[index + 2];
    }
}
