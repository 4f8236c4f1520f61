using KvStore.Commands.Execution;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.SortedSets;

/// <summary>The commands that list, store, count or remove a range of a sorted set.</summary>
internal static class RangeCommands
{
    public static void Range(ref CommandContext context) => List(ref context, kind: null, isReverse: false);

    /// <summary>One of the older commands whose name says what ZRANGE takes as options.</summary>
    public static CommandMethod RangeBy(RangeKind kind, bool isReverse) =>
        (ref CommandContext context) => List(ref context, kind, isReverse);

    public static void Store(ref CommandContext context)
    {
        var query = new Query(kind: null, isReverse: false, isStore: true);
        if (!query.TryRun(ref context, out var members, out var range))
            return;
        using var copies = context.Keyspace.SortedSets.NewReplacement();
        copies.AddRange(members.Forward(range.First, range.Count));
        CombineCommands.Store(ref context, copies);
    }

    public static CommandMethod CountBy(RangeKind kind) => (ref CommandContext context) =>
    {
        if (RangeBounds.TryRead(ref context, 2, kind, isReverse: false, out var bounds))
            context.Reply.Integer(bounds.Resolve(context.Keyspace.SortedSets.Members(context[1])).Count);
    };

    public static CommandMethod RemoveBy(RangeKind kind) => (ref CommandContext context) =>
    {
        if (!RangeBounds.TryRead(ref context, 2, kind, isReverse: false, out var bounds))
            return;
        var sets = context.Keyspace.SortedSets;
        var range = bounds.Resolve(sets.Members(context[1]));
        range.Delete(sets, context[1]);
        context.Reply.Integer(range.Count);
    };

    private static void List(ref CommandContext context, RangeKind? kind, bool isReverse)
    {
        var query = new Query(kind, isReverse, isStore: false);
        if (!query.TryRun(ref context, out var members, out var range))
            return;
        if (members.Count > 0)
            context.Lookups.Hits++;
        else
            context.Lookups.Misses++;
        var layout = context.Reply.LayoutFor(query.WithScores);
        var meter = default(ReplyMeter);
        do
        {
            context.Reply.BeginMembers(range.Count, layout);
            range.Write(context.Reply, ref meter, members, layout);
        }
        while (meter.Restart(context.Reply));
    }

    /// <summary><c>key start stop [BYSCORE | BYLEX] [REV] [LIMIT offset count] [WITHSCORES]</c>.</summary>
    /// <param name="kind">Null if the options choose the kind and the direction.</param>
    /// <param name="isReverse">The direction without REV.</param>
    /// <param name="isStore">Whether a destination comes before the key.</param>
    private struct Query(RangeKind? kind, bool isReverse, bool isStore)
    {
        private const long NoLimit = -1;

        private RangeKind _kind = kind ?? RangeKind.Rank;
        private bool _isReverse = isReverse;
        private long _offset;
        private long _limit = NoLimit;

        public bool WithScores { get; private set; }

        /// <summary>Finds the range, or replies with an error and returns false.</summary>
        public bool TryRun(ref CommandContext context, out MemberList members, out RankRange range)
        {
            members = default;
            range = default;
            var key = isStore ? 2 : 1;
            if (!TryReadOptions(ref context, key + 3)
                || !RangeBounds.TryRead(ref context, key + 1, _kind, _isReverse, out var bounds))
                return false;
            members = context.Keyspace.SortedSets.Members(context[key]);
            range = bounds.Resolve(members);
            if (_kind != RangeKind.Rank)
                range = range.Slice(_offset, _limit);
            return true;
        }

        private bool TryReadOptions(ref CommandContext context, int first)
        {
            for (var i = first; i < context.Count; i++)
            {
                if (i + 2 < context.Count && context.Is(i, "LIMIT"u8))
                {
                    if (!context.TryInteger(++i, out _offset) || !context.TryInteger(++i, out _limit))
                        return false;
                }
                else if (!TryReadWord(ref context, i))
                {
                    context.Reply.Error(Errors.Syntax);
                    return false;
                }
            }
            if (_limit != NoLimit && _kind == RangeKind.Rank)
            {
                context.Reply.Error(
                    "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX"u8);
                return false;
            }
            if (WithScores && _kind == RangeKind.Name)
            {
                context.Reply.Error("ERR syntax error, WITHSCORES not supported in combination with BYLEX"u8);
                return false;
            }
            return true;
        }

        private bool TryReadWord(ref CommandContext context, int index)
        {
            if (!isStore && context.Is(index, "WITHSCORES"u8))
                WithScores = true;
            else if (kind is not null)
                return false;
            else if (!_isReverse && context.Is(index, "REV"u8))
                _isReverse = true;
            else if (_kind == RangeKind.Rank && context.Is(index, "BYSCORE"u8))
                _kind = RangeKind.Score;
            else if (_kind == RangeKind.Rank && context.Is(index, "BYLEX"u8))
                _kind = RangeKind.Name;
            else
                return false;
            return true;
        }
    }
}
