using KvStore.Commands.Execution;
using KvStore.Core.Storage;
using KvStore.DataTypes.Members;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.SortedSets;

/// <summary>
/// The commands that take the lowest or highest members. They reply before they delete, so a reply that is too long
/// takes nothing.
/// </summary>
internal static class PopCommands
{
    private enum Shape
    {
        /// <summary><c>[member, score, ...]</c>.</summary>
        Flat,

        /// <summary><c>[[member, score], ...]</c>.</summary>
        Pairs,

        /// <summary><c>[key, member, score]</c>.</summary>
        KeyAndMember,

        /// <summary><c>[key, [[member, score], ...]]</c>.</summary>
        KeyAndPairs,
    }

    public static CommandMethod Pop(bool highest) => (ref CommandContext context) =>
    {
        var count = 1L;
        var shape = context.Count == 3 && context.Reply.Format == ReplyFormat.Resp3 ? Shape.Pairs : Shape.Flat;
        if (context.Count > 3)
            context.Reply.Error(Errors.Syntax);
        else if (context.Count == 3 && (!AsciiInteger.TryParse(context[2], out count) || count < 0))
            context.Reply.Error("ERR value is out of range, must be positive"u8);
        else if (!TryPop(ref context, new(KeyPositions.OneKey, highest, count), shape))
            context.Reply.Array(0);
    };

    public static CommandMethod BlockingPop(bool highest) => (ref CommandContext context) => PopOrWait(
        ref context, new(new(1, context.Count - 2, 1), highest, 1), Shape.KeyAndMember, context.Count - 1);

    public static void PopFirst(ref CommandContext context)
    {
        if (MultiPop.TryRead(ref context, 1, "MIN"u8, "MAX"u8, out var pop)
            && !TryPop(ref context, pop, Shape.KeyAndPairs))
            context.Reply.NullArray();
    }

    public static void BlockingPopFirst(ref CommandContext context)
    {
        if (MultiPop.TryRead(ref context, 2, "MIN"u8, "MAX"u8, out var pop))
            PopOrWait(ref context, pop, Shape.KeyAndPairs, timeoutIndex: 1);
    }

    private static void PopOrWait(ref CommandContext context, MultiPop pop, Shape shape, int timeoutIndex)
    {
        if (BlockingCommand.TryReadSeconds(ref context, timeoutIndex, out var timeoutMs)
            && !TryPop(ref context, pop, shape)
            && !BlockingCommand.TryWait(ref context, KeyType.SortedSet, pop.Keys, timeoutMs))
            context.Reply.NullArray();
    }

    // Returns false, without a reply, if there is nothing to take.
    private static bool TryPop(ref CommandContext context, MultiPop pop, Shape shape)
    {
        var sets = context.Keyspace.SortedSets;
        for (var i = pop.Keys.First; i <= pop.Keys.Last; i++)
        {
            var members = sets.Members(context[i]);
            var range = new RankRange(0, members.Count, pop.FromLast).Slice(0, pop.Count);
            if (range.Count == 0)
                continue;
            Write(context.Reply, context[i], members, range, shape);
            range.Delete(sets, context[i]);
            context.Notify(pop.FromLast ? SortedSetType.PoppedMax : SortedSetType.PoppedMin, context[i]);
            return true;
        }
        return false;
    }

    private static void Write(
        ReplyWriter reply, ReadOnlySpan<byte> key, MemberList members, RankRange range, Shape shape)
    {
        var layout = shape is Shape.Pairs or Shape.KeyAndPairs ? MemberLayout.Pairs : MemberLayout.Flat;
        var meter = default(ReplyMeter);
        do
        {
            if (shape is Shape.KeyAndMember or Shape.KeyAndPairs)
            {
                reply.Array(shape == Shape.KeyAndMember ? 3 : 2);
                reply.Bulk(key);
            }
            if (shape != Shape.KeyAndMember)
                reply.BeginMembers(range.Count, layout);
            range.Write(reply, ref meter, members, layout);
        }
        while (meter.Restart(reply));
    }
}
