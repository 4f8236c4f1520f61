using System.Buffers.Binary;
using System.Text;

namespace KvStore.TimeSeries.Storage;

/// <summary>
/// The labels of a series in the order given, with each byte as one character.
/// <code>labels = { length, name, length, value }      lengths have two bytes, little-endian</code>
/// </summary>
internal sealed class Labels : List<(string Name, string Value)>
{
    /// <summary>They are one member, which every query by labels reads.</summary>
    public const int MaxBytes = ushort.MaxValue;

    public long SizeBytes => this.Sum(static label => 4L + label.Name.Length + label.Value.Length);

    public static Labels Read(ReadOnlySpan<byte> bytes)
    {
        var labels = new Labels();
        while (Take(ref bytes) is { } name && Take(ref bytes) is { } value)
            labels.Add((name, value));
        return labels;
    }

    public string? ValueOf(string name) => Find(label => label.Name == name).Value;

    public byte[] ToBytes() =>
    [
        .. this.SelectMany(static label => (string[])[label.Name, label.Value]).SelectMany(static text =>
            (byte[])[(byte)text.Length, (byte)(text.Length >> 8), .. Encoding.Latin1.GetBytes(text)]),
    ];

    private static string? Take(ref ReadOnlySpan<byte> bytes)
    {
        if (!BinaryPrimitives.TryReadUInt16LittleEndian(bytes, out var length) || bytes.Length < 2 + length)
            return null;
        var text = Encoding.Latin1.GetString(bytes.Slice(2, length));
        bytes = bytes[(2 + length)..];
        return text;
    }
}
