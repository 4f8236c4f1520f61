using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Views;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Members;

/// <summary>Uniform sampling by rank, for HRANDFIELD, SRANDMEMBER, ZRANDMEMBER and SPOP.</summary>
internal static class RandomMembers
{
    /// <summary>Runs <c>key [count [WITHVALUES]]</c>.</summary>
    /// <param name="context">The command.</param>
    /// <param name="type">The type that the key must have.</param>
    /// <param name="valuesOption">The option that asks for values, such as WITHSCORES.</param>
    /// <param name="writeValue">Writes such a value.</param>
    public static void Run(
        ref CommandContext context, KeyType type, ReadOnlySpan<byte> valuesOption, MemberValueWriter writeValue)
    {
        if (SteppedRead.TryResume(ref context))
            return;
        var collections = context.Keyspace.Collections(type);
        if (context.Count == 2)
        {
            WriteOne(ref context, collections.Members(context[1]));
            return;
        }
        if (!context.TryInteger(2, out var count))
            return;
        var withValues = context.Count == 4 && context.Is(3, valuesOption);
        if (context.Count > 3 && !withValues)
            context.Reply.Error(Errors.Syntax);
        else if (IsInRange(context.Reply, count, withValues))
            Write(ref context, collections.Members(context[1]), count, withValues ? writeValue : null);
    }

    /// <summary>Checks a count as Redis does, or replies with the error and returns false.</summary>
    public static bool IsInRange(ReplyWriter reply, long count, bool withValues)
    {
        if (count == long.MinValue)
            reply.Error("ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807"u8);
        else if (withValues && Math.Abs(count) > long.MaxValue / 2)
            reply.Error("ERR value is out of range"u8);
        else
            return true;
        return false;
    }

    /// <summary>Replies with one random member's name, or with null if there is none.</summary>
    public static void WriteOne(ref CommandContext context, MemberList members)
    {
        if (members.Count == 0)
            context.Reply.Null();
        else
            context.Reply.Bulk(members[Draw(context.Keyspace, members.Count)].Name);
    }

    /// <summary>Replies with distinct members; if <paramref name="wanted"/> is negative, they may repeat.</summary>
    public static void Write(ref CommandContext context, MemberList members, long wanted, MemberValueWriter? writeValue)
    {
        var reply = context.Reply;
        var count = members.Count == 0 ? 0 : wanted < 0 ? -wanted : Math.Min(wanted, members.Count);
        var parts = writeValue is null ? 1 : 2;
        // Even empty names take room, so this also bounds the count.
        reply.ThrowIfTooLong(Math.Min(count, int.MaxValue) * parts * ReplyMeter.SizeOf(reply, 0));
        if (RepeatedDraws.IsWorthwhile(count, members.Count))
        {
            RepeatedDraws.Start(ref context, members, count, writeValue);
            return;
        }
        var isPaired = writeValue is not null && reply.Format == ReplyFormat.Resp3;
        var ranks = wanted > 0 && count < members.Count
            ? DrawDistinct(context.Keyspace, (int)count, members.Count)
            : null;
        var meter = default(ReplyMeter);
        do
        {
            reply.Array((int)(isPaired ? count : parts * count));
            for (var i = 0; i < count; i++)
            {
                var member = members[wanted < 0 ? Draw(context.Keyspace, members.Count) : ranks?[i] ?? i];
                if (isPaired && meter.Add(reply, "*2\r\n".Length))
                    reply.Array(2);
                meter.Bulk(reply, member.Name);
                writeValue?.Invoke(reply, ref meter, member.Value);
            }
        }
        while (meter.Restart(reply));
    }

    /// <summary>A random rank below <paramref name="size"/>.</summary>
    public static int Draw(IKeyspace keyspace, int size) => (int)(keyspace.NextRandom() % (ulong)size);

    /// <summary>Distinct ranks below <paramref name="size"/>, chosen uniformly by Floyd's algorithm.</summary>
    public static int[] DrawDistinct(IKeyspace keyspace, int count, int size)
    {
        var drawn = new HashSet<int>(count);
        for (var last = size - count; last < size; last++)
        {
            if (!drawn.Add(Draw(keyspace, last + 1)))
                drawn.Add(last);
        }
        return [.. drawn];
    }
}
