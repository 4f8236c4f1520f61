using System.Buffers;
using System.Buffers.Binary;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Types;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Hashes;

/// <summary>The RDB encodings of a hash, for DUMP and RESTORE.</summary>
internal static class HashDump
{
    // The number of fields, then each field and its value.
    private const byte Plain = 4;

    // Small hashes, before Redis 2.6, before Redis 7, and since: fields and values alternate.
    private const byte Zipmap = 9;
    private const byte Ziplist = 13;
    private const byte Listpack = 16;

    // Since Redis 7.4, a small hash in which a field has or had an expiry: a time (8 bytes), then a listpack of field,
    // value and expiry (0 for none).
    private const byte ListpackWithExpiry = 25;

    // Written only while a field has an expiry:
    //   22, Valkey 9                  count, { field, value, time (8 bytes, -1 for none) }
    //   24, Redis 7.4                 minimum (8 bytes), count, { 0 or time - minimum + 1 as a length, field, value }
    //   22 and 23, Redis 7.4 RC       24 and 25 without the first time
    private const byte Expiring = 22;
    private const byte EarlyListpackWithExpiry = 23;
    private const byte ExpiringWithMinimum = 24;

    // The first RDB version with type 24.
    private const ushort ExpiringVersion = 12;

    // Begins a length of 8 bytes.
    private const byte LongLength = 0x81;

    public static void Write(ICollections hashes, ReadOnlySpan<byte> key, ReplyWriter reply)
    {
        var fields = hashes.Members(key);
        var minBytes = 0L;
        foreach (var field in fields)
            minBytes += RdbText.MinSize(field.Name) + RdbText.MinSize(field.Value);
        reply.ThrowIfTooLong(minBytes);
        var deadlines = hashes.Deadlines(key);
        var payload = new Payload(fields.Count, deadlines.Select(static field => field.DeadlineMs));
        var next = 0;
        foreach (var field in fields)
        {
            var expires = next < deadlines.Count && field.Name.SequenceEqual(deadlines[next].Field);
            payload.Add(field.Name, field.Value, expires ? deadlines[next++].DeadlineMs : 0);
        }
        reply.Bulk(payload.Seal());
    }

    /// <summary>Encodes fields with their deadlines, or 0. Without any deadline, Redis 7.0 can read it.</summary>
    public static ReadOnlySpan<byte> PayloadOf(List<(byte[] Name, byte[] Value, long DeadlineMs)> fields)
    {
        var payload = new Payload(fields.Count, fields.Select(static field => field.DeadlineMs));
        foreach (var (field, value, deadlineMs) in fields)
            payload.Add(field, value, deadlineMs);
        return payload.Seal();
    }

    public static bool CanRead(DumpFormat format) => format.Type is Plain or Zipmap or Ziplist or Listpack or Expiring
        || (!format.IsValkey && format.Type is EarlyListpackWithExpiry or ExpiringWithMinimum or ListpackWithExpiry);

    public static DumpedMembers? Read(DumpFormat format, ref ByteCursor input, DumpBudget budget)
    {
        if (!CanRead(format))
            return null;
        var hash = new DumpedMembers([]);
        Read(format, ref input, budget, (name, value, deadlineMs) =>
        {
            hash.All.Add((name.ToArray(), value.ToArray()));
            if (deadlineMs != 0)
                hash.Deadlines.Add((hash.All[^1].Name, deadlineMs));
        });
        return hash;
    }

    /// <summary>Reads a hash field by field: the name, the value, and the deadline or 0.</summary>
    public static void Read(
        DumpFormat format,
        ref ByteCursor input,
        DumpBudget budget,
        Action<ReadOnlySpan<byte>, ReadOnlySpan<byte>, long> onField)
    {
        var minimumMs = format.Type is ExpiringWithMinimum or ListpackWithExpiry ? input.LittleEndian(sizeof(long)) : 1;
        if (format.Type is not (Plain or Expiring or ExpiringWithMinimum))
        {
            ReadPacked(format, ref input, budget, onField);
            return;
        }
        for (var left = RdbText.ReadLength(ref input); left > 0 && !input.HasFailed; left--)
        {
            var offset = format.Type == Plain || format.IsValkey ? 0 : (long)RdbText.ReadLength(ref input);
            var deadlineMs = offset == 0 ? 0 : unchecked(minimumMs + offset - 1);
            var name = RdbText.Read(ref input, budget).ToArray();
            var value = RdbText.Read(ref input, budget);
            if (format is { Type: Expiring, IsValkey: true })
            {
                // The next read may reuse the input's buffer.
                value = value.ToArray();
                deadlineMs = input.LittleEndian(sizeof(long)) switch { -1 => 0, 0 => 1, var ms => ms };
            }
            if (deadlineMs < 0)
                input.Fail();
            onField(name, value, Math.Min(deadlineMs, FieldArguments.MaxDeadlineMs));
        }
    }

    private static void ReadPacked(
        DumpFormat format,
        ref ByteCursor input,
        DumpBudget budget,
        Action<ReadOnlySpan<byte>, ReadOnlySpan<byte>, long> onField)
    {
        var parts = RdbText.ReadPacked(ref input, budget, format.Type switch
        {
            Zipmap => PackedList.ReadZipmap,
            Ziplist => PackedList.ReadZiplist,
            _ => PackedList.ReadListpack,
        });
        var step = format.Type is Zipmap or Ziplist or Listpack ? 2 : 3;
        if (parts.Count % step != 0)
            input.Fail();
        for (var i = 0; i + step <= parts.Count; i += step)
        {
            var deadlineMs = 0L;
            if (step == 3 && (!AsciiInteger.TryParse(parts[i + 2], out deadlineMs) || deadlineMs < 0))
                input.Fail();
            onField(parts[i], parts[i + 1], Math.Min(deadlineMs, FieldArguments.MaxDeadlineMs));
        }
    }

    private sealed class Payload
    {
        private readonly ArrayBufferWriter<byte> _output;
        private readonly long _minimumMs;

        public Payload(int fields, IEnumerable<long> deadlinesMs)
        {
            _minimumMs = deadlinesMs.Where(static ms => ms != 0).DefaultIfEmpty().Min();
            _output = DumpPayload.Begin(_minimumMs == 0 ? Plain : ExpiringWithMinimum);
            if (_minimumMs != 0)
            {
                BinaryPrimitives.WriteInt64LittleEndian(_output.GetSpan(sizeof(long)), _minimumMs);
                _output.Advance(sizeof(long));
            }
            RdbText.WriteLength(_output, fields);
        }

        public void Add(ReadOnlySpan<byte> field, ReadOnlySpan<byte> value, long deadlineMs)
        {
            if (_minimumMs != 0)
            {
                var room = _output.GetSpan(1 + sizeof(long));
                room[0] = LongLength;
                BinaryPrimitives.WriteInt64BigEndian(room[1..], deadlineMs == 0 ? 0 : deadlineMs - _minimumMs + 1);
                _output.Advance(1 + sizeof(long));
            }
            RdbText.Write(_output, field);
            RdbText.Write(_output, value);
        }

        public ReadOnlySpan<byte> Seal() =>
            _minimumMs == 0 ? DumpPayload.Seal(_output) : DumpPayload.Seal(_output, ExpiringVersion);
    }
}
