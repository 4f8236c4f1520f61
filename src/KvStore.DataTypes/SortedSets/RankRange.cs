using KvStore.Commands.Views;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.SortedSets;

/// <summary>Consecutive members of a sorted set. Every kind of range is resolved to this.</summary>
/// <param name="First">The lowest rank.</param>
/// <param name="Count">How many members.</param>
/// <param name="IsReverse">Whether they are listed from the highest rank down.</param>
internal readonly record struct RankRange(int First, int Count, bool IsReverse)
{
    /// <summary>
    /// Skips <paramref name="offset"/> members and keeps up to <paramref name="limit"/>, in the range's direction. A
    /// negative offset keeps none, and a negative limit all.
    /// </summary>
    public RankRange Slice(long offset, long limit)
    {
        if (offset < 0 || offset >= Count)
            return default;
        var count = (int)Math.Min(Count - offset, limit < 0 ? Count : limit);
        return new(First + (int)(IsReverse ? Count - offset - count : offset), count, IsReverse);
    }

    /// <summary>Writes the members into an array that has begun.</summary>
    public void Write(ReplyWriter reply, ref ReplyMeter meter, MemberList members, MemberLayout layout)
    {
        if (Count == 0)
            return;
        var member = IsReverse ? members.Backward(First + Count - 1, Count) : members.Forward(First, Count);
        while (member.MoveNext())
            reply.Member(ref meter, member.Name, layout == MemberLayout.Names ? 0 : Score.Read(member.Value), layout);
    }

    /// <summary>Deletes the members.</summary>
    public void Delete(ICollections sets, ReadOnlySpan<byte> key) =>
        sets.DeleteRange(key, First, Count, isDescending: true);
}
