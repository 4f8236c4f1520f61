using KvStore.Commands.Values;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Sets;

/// <summary>Replies that list the members of a set.</summary>
internal static class SetReplies
{
    /// <summary>Writes all members, as a RESP3 set or as an array.</summary>
    public static void WriteAll(ReplyWriter reply, MemberList members, bool asSet)
    {
        var isIntegers = IntegerSet.Fits(members);
        var meter = default(ReplyMeter);
        do
        {
            if (asSet)
                reply.Set(members.Count);
            else
                reply.Array(members.Count);
            if (isIntegers)
            {
                WriteIntegers(reply, members, "*"u8);
                return;
            }
            foreach (var member in members)
                meter.Bulk(reply, member.Name);
        }
        while (meter.Restart(reply));
    }

    /// <summary>Writes copied members as a RESP3 set.</summary>
    public static void Write(ReplyWriter reply, List<byte[]> members)
    {
        reply.ThrowIfTooLong(members.Sum(member => ReplyMeter.SizeOf(reply, member.Length)));
        IntegerSet.SortIfFits(members);
        reply.Set(members.Count);
        foreach (var member in members)
            reply.Bulk(member);
    }

    /// <summary>Writes the matching members of an <see cref="IntegerSet"/> in order, and returns how many.</summary>
    public static int WriteIntegers(ReplyWriter reply, MemberList members, ReadOnlySpan<byte> pattern)
    {
        Span<byte> digits = stackalloc byte[AsciiInteger.MaxLength];
        var matches = 0;
        foreach (var number in IntegerSet.Sorted(members, stackalloc long[members.Count]))
        {
            var member = digits[..AsciiInteger.Write(digits, number)];
            if (!GlobPattern.IsMatch(pattern, member))
                continue;
            reply.Bulk(member);
            matches++;
        }
        return matches;
    }
}
