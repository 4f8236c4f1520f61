using KvStore.Commands.Rdb;
using KvStore.Commands.Types;
using KvStore.Commands.Views;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Families.Hashes;

/// <summary>The RDB encodings of a hash, for DUMP and RESTORE.</summary>
internal static class HashDump
{
    // The number of fields, then each field and its value.
    private const byte Plain = 4;

    // Small hashes, before and since Redis 7: fields and values alternate.
    private const byte Ziplist = 13;
    private const byte Listpack = 16;

    // Since Redis 7.4, a small hash in which a field has or had an expiry: a time (8 bytes), then a listpack of field,
    // value and expiry (0 for none).
    private const byte ListpackWithExpiry = 25;

    private const string FieldsExpire = "the hash has fields with their own expiry, which is not supported; "
        + "remove it with HPERSIST before DUMP";

    public static void Write(ICollections hashes, ReadOnlySpan<byte> key, ReplyWriter reply)
    {
        var size = default(DumpSize);
        hashes.Visit(key, ref size);
        reply.ThrowIfTooLong(size.MinBytes);
        var fields = new MemberCopies();
        hashes.Visit(key, ref fields);
        var output = DumpPayload.Begin(Plain);
        RdbText.WriteLength(output, fields.All.Count);
        foreach (var (field, value) in fields.All)
        {
            RdbText.Write(output, field);
            RdbText.Write(output, value);
        }
        reply.Bulk(DumpPayload.Seal(output));
    }

    public static DumpedMembers? Read(DumpFormat format, ref ByteCursor input, DumpBudget budget)
    {
        List<byte[]> parts;
        switch (format.Type)
        {
            case Plain:
                parts = [];
                for (var left = 2 * RdbText.ReadLength(ref input); left > 0 && !input.HasFailed; left--)
                    parts.Add(RdbText.Read(ref input, budget).ToArray());
                return Pair(parts, partsPerField: 2, ref input);
            case Listpack:
                parts = PackedList.ReadListpack(RdbText.Read(ref input, budget), budget) ?? [];
                return Pair(parts, partsPerField: 2, ref input);
            case Ziplist:
                parts = PackedList.ReadZiplist(RdbText.Read(ref input, budget), budget) ?? [];
                return Pair(parts, partsPerField: 2, ref input);
            case ListpackWithExpiry when !format.IsValkey:
                input.Take(sizeof(long));
                parts = PackedList.ReadListpack(RdbText.Read(ref input, budget), budget) ?? [];
                return parts.Chunk(3).Any(static triple => triple is [_, _, not [(byte)'0']])
                    ? new([], FieldsExpire)
                    : Pair(parts, partsPerField: 3, ref input);
            // The other encodings with an expiry for each field.
            case 22:
            case 23 or 24 when !format.IsValkey:
                return new([], FieldsExpire);
            default:
                return null;
        }
    }

    private static DumpedMembers Pair(List<byte[]> parts, int partsPerField, ref ByteCursor input)
    {
        if (parts.Count % partsPerField != 0)
            input.Fail();
        var fields = parts.Chunk(partsPerField).Where(field => field.Length == partsPerField);
        return new([.. fields.Select(static field => (field[0], field[1]))]);
    }

    private struct DumpSize : IEntryVisitor
    {
        public long MinBytes { get; private set; }

        public void Visit(ReadOnlySpan<byte> key, in EntryView entry) =>
            MinBytes += RdbText.MinSize(key) + RdbText.MinSize(entry.Value);
    }
}
