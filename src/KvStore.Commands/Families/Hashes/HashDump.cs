using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Types;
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

    // Written only while a field has an expiry:
    //   22, Valkey 9                  count, { field, value, time (8 bytes) }
    //   24, Redis 7.4                 time (8 bytes), count, { time as a length, field, value }
    //   22 and 23, Redis 7.4 RC       24 and 25 without the first time
    private const byte Expiring = 22;
    private const byte EarlyListpackWithExpiry = 23;
    private const byte ExpiringWithMinimum = 24;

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

    public static bool CanRead(DumpFormat format) => format.Type is Plain or Ziplist or Listpack or Expiring
        || (!format.IsValkey && format.Type is EarlyListpackWithExpiry or ExpiringWithMinimum or ListpackWithExpiry);

    public static DumpedMembers? Read(DumpFormat format, ref ByteCursor input, DumpBudget budget)
    {
        if (!CanRead(format))
            return null;
        var fields = new List<(byte[] Name, byte[] Value)>();
        return TryRead(format, ref input, budget, (name, value) => fields.Add((name.ToArray(), value.ToArray())))
            ? new(fields)
            : new([], FieldsExpire);
    }

    /// <summary>Reads a hash field by field. If any field has an expiry, it passes none and returns false.</summary>
    public static bool TryRead(
        DumpFormat format,
        ref ByteCursor input,
        DumpBudget budget,
        Action<ReadOnlySpan<byte>, ReadOnlySpan<byte>> onField)
    {
        if (format.Type is ExpiringWithMinimum or ListpackWithExpiry)
            input.Take(sizeof(long));
        switch (format.Type)
        {
            case Plain:
                for (var left = RdbText.ReadLength(ref input); left > 0 && !input.HasFailed; left--)
                    onField(RdbText.Read(ref input, budget).ToArray(), RdbText.Read(ref input, budget));
                return true;
            case Expiring or ExpiringWithMinimum:
                SkipExpiring(format, ref input, budget);
                return false;
        }
        var parts = RdbText.ReadPacked(
            ref input, budget, format.Type == Ziplist ? PackedList.ReadZiplist : PackedList.ReadListpack);
        var step = format.Type is Ziplist or Listpack ? 2 : 3;
        if (format.Type == EarlyListpackWithExpiry
            || (step == 3 && parts.Chunk(3).Any(static triple => triple is [_, _, not [(byte)'0']])))
            return false;
        if (parts.Count % step != 0)
            input.Fail();
        for (var i = 0; i + step <= parts.Count; i += step)
            onField(parts[i], parts[i + 1]);
        return true;
    }

    private static void SkipExpiring(DumpFormat format, ref ByteCursor input, DumpBudget budget)
    {
        for (var left = RdbText.ReadLength(ref input); left > 0 && !input.HasFailed; left--)
        {
            if (!format.IsValkey)
                RdbText.ReadLength(ref input);
            RdbText.Read(ref input, budget);
            RdbText.Read(ref input, budget);
            if (format.IsValkey)
                input.Take(sizeof(long));
        }
    }

    private struct DumpSize : IEntryVisitor
    {
        public long MinBytes { get; private set; }

        public void Visit(ReadOnlySpan<byte> key, in EntryView entry) =>
            MinBytes += RdbText.MinSize(key) + RdbText.MinSize(entry.Value);
    }
}
