using KvStore.Commands.Execution;
using KvStore.Core.Storage;
using KvStore.DataTypes.Members;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.SortedSets;

/// <summary>ZRANDMEMBER and ZSCAN.</summary>
internal static class WalkCommands
{
    public static void RandomMember(ref CommandContext context) =>
        RandomMembers.Run(ref context, KeyType.SortedSet, "WITHSCORES"u8, WriteScore);

    public static void Scan(ref CommandContext context)
    {
        if (MemberScan.TryRead(ref context, KeyType.SortedSet, out var scan))
            scan.Write(context.Reply, WriteScoreAsString);
    }

    private static void WriteScore(ReplyWriter reply, ref ReplyMeter meter, ReadOnlySpan<byte> value)
    {
        if (meter.Add(reply, bytes: 1))
            reply.Double(Score.Read(value));
    }

    // ZSCAN has no doubles, even in RESP3.
    private static void WriteScoreAsString(ReplyWriter reply, ref ReplyMeter meter, ReadOnlySpan<byte> value)
    {
        Span<byte> digits = stackalloc byte[AsciiDouble.MaxLength];
        meter.Bulk(reply, digits[..AsciiDouble.Write(digits, Score.Read(value))]);
    }
}
