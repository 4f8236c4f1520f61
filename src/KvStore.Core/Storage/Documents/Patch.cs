using System.Buffers.Binary;
using KvStore.Core.Memory;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage.Documents;

/// <summary>Replaces a range of a text.</summary>
/// <param name="Offset">Where the range begins, before any splice of the same patch is applied.</param>
/// <param name="Removed">The length of the range.</param>
/// <param name="Inserted">The new bytes.</param>
public readonly record struct Splice(int Offset, int Removed, byte[] Inserted)
{
    /// <summary>Where the range ends.</summary>
    public int End => Offset + Removed;

    /// <summary>How much longer the text becomes.</summary>
    public int Growth => Inserted.Length - Removed;
}

/// <summary>
/// The difference between two versions of a document. The bytes that stay keep their depth and meaning.
/// <code>
/// patch  = base's clock (8), base's incarnation (8), base's length (varint), { splice }
/// splice = bytes kept since the last one, bytes removed, bytes inserted (varints), the inserted bytes
/// </code>
/// </summary>
/// <param name="Base">The only version that it applies to.</param>
/// <param name="BaseLength">The length of that version.</param>
/// <param name="Splices">In order, and without overlaps.</param>
public sealed record Patch(VersionStamp Base, int BaseLength, IReadOnlyList<Splice> Splices)
{
    private const int VersionBytes = 16;

    /// <summary>The length of the result.</summary>
    public int Length => BaseLength + Splices.Sum(static splice => splice.Growth);

    /// <summary>Reads a patch; null if it is malformed.</summary>
    public static Patch? Decode(ReadOnlySpan<byte> bytes)
    {
        var rest = bytes[Math.Min(VersionBytes, bytes.Length)..];
        if (!TryRead(ref rest, Array.MaxLength - bytes.Length, out var length))
            return null;
        List<Splice> splices = [];
        for (var at = 0; !rest.IsEmpty; at = splices[^1].End)
        {
            if (!TryRead(ref rest, length - at, out var kept) || !TryRead(ref rest, length - at - kept, out var removed)
                || !TryRead(ref rest, int.MaxValue, out var inserted) || inserted > rest.Length)
                return null;
            splices.Add(new(at + kept, removed, rest[..inserted].ToArray()));
            rest = rest[inserted..];
        }
        var incarnation = new IncarnationId(BinaryPrimitives.ReadUInt64LittleEndian(bytes[sizeof(ulong)..]));
        return new(new(BinaryPrimitives.ReadUInt64LittleEndian(bytes), incarnation), length, splices);
    }

    /// <summary>The value of its record.</summary>
    public ReadOnlySpan<byte> Encode()
    {
        var bytes = new byte[
            VersionBytes + Varint.MaxBytes + Splices.Sum(static one => (3 * Varint.MaxBytes) + one.Inserted.Length)];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, Base.Clock);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(sizeof(ulong)), Base.Incarnation.Value);
        var rest = bytes.AsSpan(VersionBytes);
        Varint.Write(ref rest, (ulong)BaseLength);
        var at = 0;
        foreach (var splice in Splices)
        {
            Varint.Write(ref rest, (ulong)(splice.Offset - at));
            Varint.Write(ref rest, (ulong)splice.Removed);
            Varint.Write(ref rest, (ulong)splice.Inserted.Length);
            splice.Inserted.CopyTo(rest);
            rest = rest[splice.Inserted.Length..];
            at = splice.End;
        }
        return bytes.AsSpan(..^rest.Length);
    }

    /// <summary>Returns a patched copy of the base.</summary>
    public byte[] ApplyTo(ReadOnlySpan<byte> text)
    {
        var result = GC.AllocateUninitializedArray<byte>(Length);
        Apply(text, result);
        return result;
    }

    internal bool Fits(in EntryView entry) =>
        entry.Kind == EntryKind.Value && entry.Version == Base && entry.Length == BaseLength;

    /// <summary>Writes the result, either elsewhere or over the base.</summary>
    internal void Apply(ReadOnlySpan<byte> text, Span<byte> result)
    {
        // The parts that move left go first to last, and the others last to first, so none is overwritten too early.
        var shift = 0;
        for (var i = 0; i <= Splices.Count; i++)
        {
            shift += i > 0 ? Splices[i - 1].Growth : 0;
            if (shift < 0 || (shift == 0 && !text.Overlaps(result)))
                Move(i, shift, text, result);
        }
        for (var i = Splices.Count; i > 0; shift -= Splices[--i].Growth)
        {
            if (shift > 0)
                Move(i, shift, text, result);
        }
        foreach (var splice in Splices)
        {
            splice.Inserted.CopyTo(result[(splice.Offset + shift)..]);
            shift += splice.Growth;
        }
    }

    /// <summary>The patch that leads back to the base, from the result with this version.</summary>
    internal Patch Invert(ReadOnlySpan<byte> text, VersionStamp version)
    {
        var (splices, shift) = (new List<Splice>(Splices.Count), 0);
        foreach (var splice in Splices)
        {
            splices.Add(new(splice.Offset + shift, splice.Inserted.Length, text[splice.Offset..splice.End].ToArray()));
            shift += splice.Growth;
        }
        return new(version, BaseLength + shift, splices);
    }

    private static bool TryRead(scoped ref ReadOnlySpan<byte> rest, int max, out int number)
    {
        var isValid = Varint.TryRead(ref rest, out var value) && value <= (ulong)max;
        number = (int)value;
        return isValid;
    }

    private void Move(int part, int shift, ReadOnlySpan<byte> text, Span<byte> result)
    {
        var start = part > 0 ? Splices[part - 1].End : 0;
        text[start..(part < Splices.Count ? Splices[part].Offset : BaseLength)].CopyTo(result[(start + shift)..]);
    }
}
