using System.Numerics;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Streams.Storage;

/// <summary>
/// An entry of a stream, valid until the next write. Its value is a stored format:
/// <code>
/// value  = number of the entry, { length, field or value }
/// number = length = seven bits a byte, the lowest first; the top bit is set if more follow
/// </code>
/// </summary>
internal readonly ref struct StreamEntry(Member member)
{
    private readonly Member _member = member;

    public StreamId Id => StreamId.Read(_member.Name.From(1));

    /// <summary>The incarnation that added it.</summary>
    public ulong Writer => (ulong)_member.Name.Int64At(StreamNames.EntrySize - sizeof(long));

    /// <summary>The writer's clock when it was added.</summary>
    public ulong Clock => (ulong)_member.Name.Int64At(1 + StreamId.Size);

    /// <summary>The name of its member.</summary>
    public ReadOnlySpan<byte> Name => _member.Name;

    /// <summary>The stream's count of added entries once this one was added. XADD thus writes no counter.</summary>
    public long Number
    {
        get
        {
            var value = _member.Value;
            return ReadNumber(ref value);
        }
    }

    public int StoredBytes => _member.Value.Length;

    /// <summary>How many fields and values there are. Always even.</summary>
    public int PartCount
    {
        get
        {
            var count = 0;
            for (var parts = Parts; parts.TryRead(out _);)
                count++;
            return count & ~1;
        }
    }

    public PartReader Parts => new(_member.Value);

    public static int SizeOf(long number) => (BitOperations.Log2((ulong)number) / 7) + 1;

    public static int SizeOf(ReadOnlySpan<byte> part) => SizeOf(part.Length) + part.Length;

    /// <summary>Writes the entry's number, and moves past it.</summary>
    public static void Append(ref Span<byte> rest, long number)
    {
        var (left, length) = ((ulong)number, 0);
        for (; left >= 0x80; left >>= 7)
            rest[length++] = (byte)(left | 0x80);
        rest[length++] = (byte)left;
        rest = rest[length..];
    }

    /// <summary>Writes a field or value, and moves past it.</summary>
    public static void Append(ref Span<byte> rest, scoped ReadOnlySpan<byte> part)
    {
        Append(ref rest, part.Length);
        part.CopyTo(rest);
        rest = rest[part.Length..];
    }

    /// <summary>Writes the id and the array of fields and values.</summary>
    public void WriteTo(ReplyWriter reply)
    {
        reply.Array(2);
        Id.WriteTo(reply);
        var (count, parts) = (PartCount, 0);
        reply.Array(count);
        for (var reader = Parts; parts < count && reader.TryRead(out var part); parts++)
            reply.Bulk(part);
    }

    private static long ReadNumber(scoped ref ReadOnlySpan<byte> rest)
    {
        var number = 0L;
        for (var shift = 0; !rest.IsEmpty; shift += 7)
        {
            var next = rest[0];
            rest = rest[1..];
            number |= (next & 0x7FL) << shift;
            if (next < 0x80)
                break;
        }
        return number;
    }

    /// <summary>Reads fields and values in turn. It stops at a malformed one.</summary>
    public ref struct PartReader
    {
        private ReadOnlySpan<byte> _rest;

        public PartReader(ReadOnlySpan<byte> value)
        {
            ReadNumber(ref value);
            _rest = value;
        }

        public bool TryRead(out ReadOnlySpan<byte> part)
        {
            var length = _rest.IsEmpty ? -1 : ReadNumber(ref _rest);
            var isWhole = length >= 0 && length <= _rest.Length;
            part = isWhole ? _rest[..(int)length] : [];
            _rest = isWhole ? _rest[(int)length..] : [];
            return isWhole;
        }
    }
}
