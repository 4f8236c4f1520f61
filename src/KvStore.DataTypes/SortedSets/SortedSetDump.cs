using System.Buffers.Binary;
using KvStore.Commands.Values;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views.Types;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.SortedSets;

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
        for (var member = members.GetEnumerator(); member.MoveNext();)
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

    public static bool CanRead(DumpFormat format) => format.Type is TextScores or BinaryScores or Ziplist or Listpack;

    public static DumpedMembers? Read(DumpFormat format, ref ByteCursor input, DumpBudget budget)
    {
        if (!CanRead(format))
            return null;
        var members = new DumpedMembers([]);
        Read(format, ref input, budget, (name, score) => members.All.Add((name.ToArray(), Score.ToArray(score))));
        return members;
    }

    /// <summary>Reads a sorted set member by member.</summary>
    public static void Read(
        DumpFormat format, ref ByteCursor input, DumpBudget budget, Action<ReadOnlySpan<byte>, double> onMember)
    {
        if (format.Type is Ziplist or Listpack)
        {
            var parts = RdbText.ReadPacked(
                ref input, budget, format.Type == Ziplist ? PackedList.ReadZiplist : PackedList.ReadListpack);
            foreach (var pair in parts.Chunk(2))
                Pass(pair[0], pair.Length == 2 ? Parse(pair[1]) : double.NaN, ref input, onMember);
            return;
        }
        for (var left = RdbText.ReadLength(ref input); left > 0 && !input.HasFailed; left--)
        {
            var name = RdbText.Read(ref input, budget).ToArray();
            var score = format.Type == TextScores
                ? ReadTextScore(ref input)
                : BitConverter.Int64BitsToDouble(input.LittleEndian(sizeof(double)));
            Pass(name, score, ref input, onMember);
        }
    }

    private static void Pass(
        byte[] name, double score, ref ByteCursor input, Action<ReadOnlySpan<byte>, double> onMember)
    {
        if (double.IsNaN(score))
            input.Fail();
        else
            onMember(name, score);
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
