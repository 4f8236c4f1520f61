using KvStore.Commands.Execution;
using KvStore.Core.Storage;
using KvStore.DataTypes.Members;

namespace KvStore.DataTypes.SortedSets;

/// <summary>The commands that read or remove named members of a sorted set, and ZCARD.</summary>
internal static class MemberCommands
{
    public static void Length(ref CommandContext context) =>
        context.Reply.Integer(context.Keyspace.SortedSets.Count(context[1]));

    public static void GetScore(ref CommandContext context)
    {
        if (WriteScore(ref context, context[2]))
            context.Lookups.Hits++;
        else
            KeyCounting.Count(ref context);
    }

    public static void GetScores(ref CommandContext context)
    {
        context.Reply.Array(context.Count - 2);
        for (var i = 2; i < context.Count; i++)
            WriteScore(ref context, context[i]);
    }

    public static void Rank(ref CommandContext context) => WriteRank(ref context, isReverse: false);

    public static void ReverseRank(ref CommandContext context) => WriteRank(ref context, isReverse: true);

    public static void Remove(ref CommandContext context) => MemberRemoval.Run(ref context, KeyType.SortedSet);

    /// <summary>Whether a member and its score fit in one entry; replies with an error if not.</summary>
    public static bool Fits(ref CommandContext context, ReadOnlySpan<byte> member)
    {
        var limit = context.Limits.MaxValueBytes - Score.Size;
        if (member.Length <= limit)
            return true;
        context.ExceedLimit($"ERR member of {member.Length} bytes exceeds the limit of {limit} bytes");
        return false;
    }

    private static bool WriteScore(ref CommandContext context, ReadOnlySpan<byte> member)
    {
        var exists = context.Keyspace.SortedSets.TryGet(context[1], member, out var entry);
        if (exists)
            context.Reply.Double(Score.Read(entry.Value));
        else
            context.Reply.Null();
        return exists;
    }

    private static void WriteRank(ref CommandContext context, bool isReverse)
    {
        var withScore = context.Count > 3;
        if (context.Count > 4)
            context.Reply.Error(Errors.WrongArity(context.Spec));
        else if (withScore && !context.Is(3, "WITHSCORE"u8))
            context.Reply.Error(Errors.Syntax);
        else
            WriteRank(ref context, isReverse, withScore);
    }

    private static void WriteRank(ref CommandContext context, bool isReverse, bool withScore)
    {
        var sets = context.Keyspace.SortedSets;
        var members = sets.Members(context[1]);
        if (!sets.TryGet(context[1], context[2], out var entry))
        {
            if (withScore)
                context.Reply.NullArray();
            else
                context.Reply.Null();
            return;
        }
        var rank = members.LowerBound(entry.Value, context[2]);
        if (withScore)
            context.Reply.Array(2);
        context.Reply.Integer(isReverse ? members.Count - 1 - rank : rank);
        if (withScore)
            context.Reply.Double(Score.Read(entry.Value));
    }
}
