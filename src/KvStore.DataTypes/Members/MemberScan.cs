using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Commands.Values;
using KvStore.Commands.Views;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Members;

/// <summary>Writes a member's stored value as one element of a reply, if the meter allows it.</summary>
internal delegate void MemberValueWriter(ReplyWriter reply, ref ReplyMeter meter, ReadOnlySpan<byte> value);

/// <summary>One call of HSCAN, SSCAN or ZSCAN: <c>key cursor [MATCH pattern] [COUNT count]</c>.</summary>
internal readonly ref struct MemberScan(MemberList members, ulong cursor, ScanOptions options, ReplicaFacts replica)
{
    /// <summary>A collection up to this size is one page whatever COUNT says, as a packed one is in Redis.</summary>
    public const int SinglePageMembers = 512;

    /// <summary>A longer page has at most COUNT members, so that long ones can be read in parts.</summary>
    private const int MaxRaisedBytes = 4 << 20;

    private readonly ScanOptions _options = options;

    public MemberList Members => members;

    public ReadOnlySpan<byte> Pattern => _options.Pattern;

    /// <summary>Reads the arguments. Returns false after replying, with an error or for a missing key.</summary>
    public static bool TryRead(ref CommandContext context, KeyType type, out MemberScan scan)
    {
        scan = default;
        if (!ScanCursor.TryRead(ref context, 2, out var cursor))
            return false;
        var members = context.Keyspace.Collections(type).Members(context[1]);
        if (members.Count == 0)
        {
            context.Reply.EndDeferredScan(context.Reply.BeginDeferred(), cursor: 0, count: 0);
            return false;
        }
        if (!ScanOptions.TryRead(ref context, 3, hasType: false, out var options))
            return false;
        scan = new(members, cursor, options, context.Facts);
        return true;
    }

    /// <summary>Replies with the next cursor and the page's matching members.</summary>
    /// <param name="reply">The command's reply.</param>
    /// <param name="writeValue">Writes the value after each name; null for names only.</param>
    /// <param name="minCount">A lower bound for COUNT.</param>
    public void Write(ReplyWriter reply, MemberValueWriter? writeValue, int minCount = 1)
    {
        writeValue = _options.OmitsValues ? null : writeValue;
        var page = FindPage(minCount, hasValues: writeValue is not null, out var next);
        var meter = default(ReplyMeter);
        int mark, matches;
        do
        {
            (mark, matches) = (reply.BeginDeferred(), 0);
            foreach (var member in page)
            {
                if (!GlobPattern.IsMatch(Pattern, member.Name))
                    continue;
                meter.Bulk(reply, member.Name);
                writeValue?.Invoke(reply, ref meter, member.Value);
                matches++;
            }
        }
        while (meter.Restart(reply));
        if (next != 0)
            next = CursorTag.Add(next, replica.Incarnation);
        reply.EndDeferredScan(mark, next, writeValue is null ? matches : 2 * matches);
    }

    private static bool IsLong(MemberList.Enumerator page, bool hasValues)
    {
        var bytes = 0L;
        while (bytes <= MaxRaisedBytes && page.MoveNext())
            bytes += page.Name.Length + (hasValues ? page.ValueLength : 0);
        return bytes > MaxRaisedBytes;
    }

    private MemberList.Enumerator FindPage(int minCount, bool hasValues, out ulong next)
    {
        var start = CursorTag.Remove(cursor, replica.Incarnation, start: 0);
        var raisedCount = members.Count <= SinglePageMembers ? SinglePageMembers : minCount;
        if (raisedCount > _options.Count)
        {
            var page = members.Page(start, raisedCount, out next);
            if (!IsLong(page, hasValues))
                return page;
        }
        return members.Page(start, _options.Count, out next);
    }
}
