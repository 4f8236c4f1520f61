using System.Buffers.Binary;
using KvStore.Commands.Numbers;
using KvStore.Commands.Rdb;
using KvStore.Commands.Types;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Families.SortedSets;

/// <summary>
/// The RDB encodings of a sorted set, for DUMP and RESTORE:
/// <code>
/// 3       count, { member, score }     score = length (1 byte), text | FD (NaN) | FE (inf) | FF (-inf)
/// 5       count, { member, score }     score = IEEE 754, 8 bytes, little-endian
/// 12, 17  a string with a ziplist (12) or listpack (17), in which members and scores as text alternate
/// </code>
/// </summary>
internal static class SortedSetDump
{
    private const byte TextScores = 3;
    private const byte BinaryScores = 5;
    private const byte Ziplist = 12;
    private const byte Listpack = 17;

    public static void Write(MemberList members, ReplyWriter reply)
    {
        var minBytes = 0L;
        foreach (var member in members)
            minBytes += RdbText.MinSize(member.Name) + sizeof(double);
        reply.ThrowIfTooLong(minBytes);
        var output = DumpPayload.Begin(BinaryScores);
        RdbText.WriteLength(output, members.Count);
        // Highest first, as Redis writes them: it loads that order fastest.
        foreach (var member in members.Backward(members.Count - 1, members.Count))
        {
            RdbText.Write(output, member.Name);
            BinaryPrimitives.WriteDoubleLittleEndian(output.GetSpan(sizeof(double)), Score.Read(member.Value));
            output.Advance(sizeof(double));
        }
        reply.Bulk(DumpPayload.Seal(output));
    }

    public static DumpedMembers? Read(DumpFormat format, ref ByteCursor input, DumpBudget budget)
    {
        var members = new DumpedMembers([]);
        switch (format.Type)
        {
            case TextScores or BinaryScores:
                for (var left = RdbText.ReadLength(ref input); left > 0 && !input.HasFailed; left--)
                {
                    var name = RdbText.Read(ref input, budget).ToArray();
                    var score = format.Type == TextScores
                        ? ReadTextScore(ref input)
                        : BitConverter.Int64BitsToDouble(input.LittleEndian(sizeof(double)));
                    Add(members, name, score, ref input);
                }
                return members;
            case Ziplist or Listpack:
                var packed = RdbText.Read(ref input, budget);
                var parts = format.Type == Ziplist
                    ? PackedList.ReadZiplist(packed, budget)
                    : PackedList.ReadListpack(packed, budget);
                foreach (var pair in (parts ?? []).Chunk(2))
                    Add(members, pair[0], pair.Length == 2 ? Parse(pair[1]) : double.NaN, ref input);
                return members;
            default:
                return null;
        }
    }

    private static void Add(DumpedMembers members, byte[] name, double score, ref ByteCursor input)
    {
        if (double.IsNaN(score))
            input.Fail();
        else
            members.All.Add((name, Score.ToArray(score)));
    }

    private static double ReadTextScore(ref ByteCursor input) => input.Byte() switch
    {
        0xFD => double.NaN,
        0xFE => double.PositiveInfinity,
        0xFF => double.NegativeInfinity,
        var length => Parse(input.Take(length)),
    };

    private static double Parse(ReadOnlySpan<byte> text) =>
        DoubleText.TryParse(text, out var score) ? score : double.NaN;
}
