using System.Buffers.Text;
using System.Globalization;

namespace KvStore.Migration.Import.Records;

/// <summary>The ID of a stream entry: <c>milliseconds "-" sequence</c>.</summary>
internal readonly record struct EntryId(ulong Ms, ulong Sequence)
{
    /// <summary>The ID as one number, for comparisons.</summary>
    public UInt128 Order => new(Ms, Sequence);

    public static bool TryParse(ReadOnlySpan<byte> text, out EntryId id)
    {
        id = default;
        var dash = text.IndexOf((byte)'-');
        if (dash < 0 || !TryNumber(text[..dash], out var ms) || !TryNumber(text[(dash + 1)..], out var sequence))
            return false;
        id = new EntryId(ms, sequence);
        return true;
    }

    /// <inheritdoc/>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Ms}-{Sequence}");

    private static bool TryNumber(ReadOnlySpan<byte> text, out ulong value) =>
        Utf8Parser.TryParse(text, out value, out var length) && length == text.Length;
}
