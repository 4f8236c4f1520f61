using System.Buffers.Binary;
using KvStore.Core.Memory;

namespace KvStore.Core.Storage.Pages;

/// <summary>
/// The value of a stream's entry without the field names, which its page has once in a template.
/// <code>
/// value    = number, { length, field, length, value }
/// template = number (8), { length, field }
/// packed   = zigzag(number - the template's), { length &lt;&lt; 1, value | PackedInteger &lt;&lt; 1 | 1 }
/// </code>
/// </summary>
internal static unsafe class PackedFields
{
    /// <summary>A longer value gains too little to be worth decoding for each read.</summary>
    public const int MaxValueBytes = 1024;

    /// <summary>The room for a template.</summary>
    public const int MaxTemplateBytes = sizeof(ulong) + MaxValueBytes;

    /// <summary>Writes the template that fits a value, and returns its length; 0 if none does.</summary>
    public static int WriteTemplate(ReadOnlySpan<byte> value, Span<byte> template)
    {
        if (value.Length > MaxValueBytes || !Varint.TryRead(ref value, out var number) || value.IsEmpty)
            return 0;
        BinaryPrimitives.WriteUInt64LittleEndian(template, number);
        var length = sizeof(ulong);
        while (!value.IsEmpty)
        {
            var field = value;
            if (!TryTake(ref value, out _))
                return 0;
            field[..^value.Length].CopyTo(template[length..]);
            length += field.Length - value.Length;
            if (!TryTake(ref value, out _))
                return 0;
        }
        return length;
    }

    /// <summary>Packs a value, unless it has other fields. The address moves only on success.</summary>
    public static bool TryWrite(ReadOnlySpan<byte> template, ref byte* to, ReadOnlySpan<byte> value)
    {
        if (template.IsEmpty || value.Length > MaxValueBytes || !Varint.TryRead(ref value, out var number))
            return false;
        var at = to;
        Varint.Write(ref at, Varint.ZigZag((long)number - BinaryPrimitives.ReadInt64LittleEndian(template)));
        for (var fields = template[sizeof(ulong)..]; TryTake(ref fields, out var expected);)
        {
            if (!TryTake(ref value, out var field) || !field.SequenceEqual(expected)
                || !TryTake(ref value, out var part))
                return false;
            if (PackedInteger.TryParse(part, out var integer))
            {
                Varint.Write(ref at, (integer << 1) | 1);
                continue;
            }
            Varint.Write(ref at, (ulong)part.Length << 1);
            part.CopyTo(new Span<byte>(at, part.Length));
            at += part.Length;
        }
        if (value.IsEmpty)
            to = at;
        return value.IsEmpty;
    }

    /// <summary>Unpacks a value into <see cref="MaxValueBytes"/>, and returns its length.</summary>
    public static int Read(ReadOnlySpan<byte> template, byte* at, Span<byte> value)
    {
        var number = BinaryPrimitives.ReadInt64LittleEndian(template) + Varint.UnZigZag(Varint.Read(ref at));
        var rest = value;
        Varint.Write(ref rest, (ulong)number);
        for (var fields = template[sizeof(ulong)..]; TryTake(ref fields, out var field);)
        {
            Append(ref rest, field);
            var first = Varint.Read(ref at);
            if ((first & 1) != 0)
            {
                rest[0] = (byte)PackedInteger.Print(first >> 1, rest[1..]);
                rest = rest[(1 + rest[0])..];
                continue;
            }
            Append(ref rest, new ReadOnlySpan<byte>(at, (int)(first >> 1)));
            at += first >> 1;
        }
        return value.Length - rest.Length;
    }

    private static bool TryTake(scoped ref ReadOnlySpan<byte> rest, out ReadOnlySpan<byte> part)
    {
        var isWhole = Varint.TryRead(ref rest, out var length) && length <= (ulong)rest.Length;
        part = isWhole ? rest[..(int)length] : [];
        rest = rest[part.Length..];
        return isWhole;
    }

    private static void Append(ref Span<byte> rest, scoped ReadOnlySpan<byte> part)
    {
        Varint.Write(ref rest, (ulong)part.Length);
        part.CopyTo(rest);
        rest = rest[part.Length..];
    }
}
