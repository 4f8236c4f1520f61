using System.Buffers.Binary;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views.Types;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Lists;

/// <summary>
/// The RDB encodings of a list, for DUMP and RESTORE:
/// <code>
/// type 1  = count, { element }                      every version reads it
/// type 10 = ziplist                                 before Redis 3.2
/// type 14 = count, { ziplist }                      before Redis 7
/// type 18 = count, { 1, element | 2, listpack }     Redis 7 and 8, and Valkey
/// </code>
/// </summary>
internal static class ListDump
{
    private const byte Plain = 1;
    private const byte Ziplist = 10;
    private const byte Ziplists = 14;
    private const byte Quicklist = 18;

    private const ulong ElementNode = 1;
    private const ulong ListpackNode = 2;

    public static void Write(in MemberList elements, ReplyWriter reply)
    {
        var minBytes = 0L;
        for (var element = elements.GetEnumerator(); element.MoveNext();)
            minBytes += RdbText.MinSize(element.Value);
        reply.ThrowIfTooLong(minBytes);
        var output = DumpPayload.Begin(Plain);
        RdbText.WriteLength(output, elements.Count);
        for (var element = elements.GetEnumerator(); element.MoveNext();)
            RdbText.Write(output, element.Value);
        reply.Bulk(DumpPayload.Seal(output));
    }

    public static bool CanRead(DumpFormat format) => format.Type is Plain or Ziplist or Ziplists or Quicklist;

    /// <summary>Names the members by their index. They get positions when they are stored.</summary>
    public static DumpedMembers? Read(DumpFormat format, ref ByteCursor input, DumpBudget budget)
    {
        if (!CanRead(format))
            return null;
        var members = new List<(byte[] Name, byte[] Value)>();
        Read(format, ref input, budget, element =>
        {
            if (!budget.Allows((ulong)element.Length + ListPosition.MaxBytes))
                return;
            var name = new byte[sizeof(int)];
            BinaryPrimitives.WriteInt32BigEndian(name, members.Count);
            members.Add((name, element.ToArray()));
        });
        return new(members);
    }

    /// <summary>Reads a list element by element.</summary>
    public static void Read(
        DumpFormat format, ref ByteCursor input, DumpBudget budget, Action<ReadOnlySpan<byte>> onElement)
    {
        var isZiplist = format.Type is Ziplist or Ziplists;
        var nodes = format.Type == Ziplist ? 1 : RdbText.ReadLength(ref input);
        for (; nodes > 0 && !input.HasFailed; nodes--)
        {
            var container = format.Type == Quicklist ? RdbText.ReadLength(ref input) : ElementNode;
            if (isZiplist || container == ListpackNode)
            {
                var elements = RdbText.ReadPacked(
                    ref input, budget, isZiplist ? PackedList.ReadZiplist : PackedList.ReadListpack);
                foreach (var element in elements)
                    onElement(element);
            }
            else if (container == ElementNode)
            {
                onElement(RdbText.Read(ref input, budget));
            }
            else
            {
                input.Fail();
            }
        }
    }
}
