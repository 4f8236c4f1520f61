using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.SortedSets;

/// <summary>How an array of members is laid out in a reply.</summary>
internal enum MemberLayout
{
    /// <summary>Names only.</summary>
    Names,

    /// <summary>Names and scores alternate.</summary>
    Flat,

    /// <summary>An array of name and score for each member.</summary>
    Pairs,
}

/// <summary>Writes members with their scores.</summary>
internal static class ScoreReplies
{
    extension(ReplyWriter reply)
    {
        /// <summary>The layout of most commands: WITHSCORES gives pairs in RESP3 only.</summary>
        public MemberLayout LayoutFor(bool withScores) =>
            !withScores ? MemberLayout.Names
            : reply.Format == ReplyFormat.Resp3 ? MemberLayout.Pairs
            : MemberLayout.Flat;

        public void BeginMembers(int count, MemberLayout layout) =>
            reply.Array(layout == MemberLayout.Flat ? 2 * count : count);

        /// <summary>Writes one member, unless the reply is only being measured.</summary>
        public void Member(ref ReplyMeter meter, ReadOnlySpan<byte> name, double score, MemberLayout layout)
        {
            if (!meter.Add(reply, ReplyMeter.SizeOf(reply, name.Length)))
                return;
            if (layout == MemberLayout.Pairs)
                reply.Array(2);
            reply.Bulk(name);
            if (layout != MemberLayout.Names)
                reply.Double(score);
        }
    }
}
