using System.Runtime.InteropServices;
using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Views.Settings;
using KvStore.Core.Storage;
using KvStore.DataTypes.Streams.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Streams;

/// <summary>The options of XTRIM, which XADD shares: <c>MAXLEN|MINID [=|~] threshold [LIMIT count]</c>.</summary>
[StructLayout(LayoutKind.Auto)]
internal struct TrimOptions
{
    // Without LIMIT, one approximate trim removes at most this many nodes, and never more entries than the maximum.
    private const int DefaultNodes = 100;
    private const int MaxDefaultLimit = 1_000_000;
    private const int LimitWithoutNodeSize = 10_000;

    // An approximate trim comes with every XADD, and must not walk a long backlog of pending entries each time.
    private const int MostSkipped = 1_000;

    private long? _maxLength;
    private StreamId? _minId;
    private long? _limit;
    private ReferenceRule? _rule;
    private bool _isApproximate;

    public readonly bool Trims => _maxLength is not null || _minId is not null;

    /// <summary>
    /// How many entries like this one Redis stores in a node. There are no nodes here, but an approximate trim removes
    /// runs of this size, so that most XADDs with <c>~</c> delete nothing.
    /// </summary>
    public static int NodeSize(EncodingLimits limits, StreamEntry entry)
    {
        var byCount = limits.StreamNodeEntries == 0 ? int.MaxValue : limits.StreamNodeEntries;
        var byBytes = limits.StreamNodeBytes == 0 ? int.MaxValue : limits.StreamNodeBytes / (entry.StoredBytes + 1);
        return (int)Math.Clamp(Math.Min(byCount, byBytes), 1, int.MaxValue);
    }

    /// <summary>Reads trim options up to the first other argument. False if it has replied with an error.</summary>
    public bool TryRead(ref CommandContext context, ref int index)
    {
        for (; index < context.Count; index += 2)
        {
            if (_rule is null && (_rule = EntryDeleter.RuleAt(in context, index)) is not null)
                index++;
            if (index + 1 >= context.Count)
                break;
            if (context.Is(index, "LIMIT"u8))
            {
                if (!context.TryInteger(index + 1, out var limit))
                    return false;
                if (limit < 0)
                    return context.Refuse("ERR The LIMIT argument must be >= 0."u8);
                _limit = limit;
            }
            else if (!context.Is(index, "MAXLEN"u8) && !context.Is(index, "MINID"u8))
            {
                break;
            }
            else if (!TryReadThreshold(ref context, ref index))
            {
                return false;
            }
        }
        return true;
    }

    /// <summary>Checks the combination of the options. False if it has replied with an error.</summary>
    public readonly bool Check(ref CommandContext context, bool mustTrim)
    {
        if (_limit > 0 && !Trims)
            return context.Refuse("ERR syntax error, LIMIT cannot be used without specifying a trimming strategy"u8);
        if (mustTrim && !Trims)
            return context.Refuse("ERR syntax error, XTRIM must be called with a trimming strategy"u8);
        return _limit is null || _isApproximate
            || context.Refuse("ERR syntax error, LIMIT cannot be used without the special ~ option"u8);
    }

    /// <summary>Removes the oldest entries and returns how many, or leaves them to a <see cref="Removal"/>.</summary>
    /// <param name="context">The command.</param>
    /// <param name="added">The id that XADD replies with; null for XTRIM.</param>
    /// <param name="inSlices">The removal that the command must begin; null if the trim is complete.</param>
    public readonly int Apply(ref CommandContext context, StreamId? added, out Removal? inSlices)
    {
        var stream = new StoredStream(ref context, 1);
        var members = stream.Members;
        var entries = new EntryList(members);
        var count = _minId is { } minId
            ? entries.Count - entries.From(minId).Count
            : (int)Math.Max(0, entries.Count - (_maxLength ?? long.MaxValue));
        if (count > 0 && _isApproximate)
            count = RoundDown(count, entries, context.Encodings);
        inSlices = null;
        if (count > 0 && _rule is { } rule and not ReferenceRule.Keep && ConsumerGroup.CountIn(stream) > 0)
        {
            var trim = new ReferenceTrim(rule, count, ReplyOf(added))
            {
                LastId = _minId?.Previous ?? entries.LastId,
                MinLength = _maxLength ?? 0,
                MaxKept = _isApproximate ? MostSkipped : int.MaxValue,
            };
            inSlices = trim.Start(ref context) ? null : trim;
            return trim.Deleted;
        }
        var first = members.Count - entries.Count;
        // The state is derived from the last entry, so it needs a write only when that one goes.
        if (count > 0 && count == entries.Count)
        {
            stream.Save(StreamState.Of(members));
            first = stream.Members.Count - count;
        }
        if (!context.RemovesInSlices(count))
        {
            stream.Delete(first, count);
            return count;
        }
        inSlices = new SlicedTrim(KeyType.Stream, ReplyOf(added), new MemberRange(stream.Members, first, count))
        {
            Events = added is null ? [] : [StreamType.Trimmed],
        };
        return count;
    }

    private static Action<ReplyWriter, long> ReplyOf(StreamId? added) =>
        added is { } id ? (reply, _) => id.WriteTo(reply) : static (reply, removed) => reply.Integer(removed);

    // Rounds down to whole nodes. The first entry's number tells how much of its node is left.
    private readonly int RoundDown(int count, EntryList entries, EncodingLimits limits)
    {
        var limit = _limit ?? (limits.StreamNodeEntries == 0
            ? LimitWithoutNodeSize
            : Math.Min(limits.StreamNodeEntries, MaxDefaultLimit / DefaultNodes) * DefaultNodes);
        if (limit > 0)
            count = (int)Math.Min(count, limit);
        if (count == entries.Count)
            return count;
        var size = NodeSize(limits, entries[0]);
        var firstNode = size - (int)((ulong)(entries[0].Number - 1) % (ulong)size);
        return count < firstNode ? 0 : count - ((count - firstNode) % size);
    }

    private bool TryReadThreshold(ref CommandContext context, ref int index)
    {
        if (Trims)
            return context.Refuse("ERR syntax error, MAXLEN and MINID options at the same time are not compatible"u8);
        var isLength = context.Is(index, "MAXLEN"u8);
        if (index + 2 < context.Count && context[index + 1] is [(byte)'~' or (byte)'='])
            _isApproximate = context[++index][0] == '~';
        if (!isLength)
        {
            var isId = context.TryId(index + 1, out var minId);
            _minId = minId;
            return isId;
        }
        if (!context.TryInteger(index + 1, out var maxLength))
            return false;
        _maxLength = maxLength;
        return maxLength >= 0 || context.Refuse("ERR The MAXLEN argument must be >= 0."u8);
    }
}
