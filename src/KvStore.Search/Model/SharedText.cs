using System.Runtime.CompilerServices;
using System.Text;

namespace KvStore.Search.Model;

/// <summary>
/// A text with one character for each byte, or none. It may refer to an index's own bytes, so that a hit is small
/// however long its key and sort text are.
/// </summary>
internal readonly record struct SharedText
{
    private readonly object? _value;

    public SharedText(string? text) => _value = text;

    /// <summary>The bytes must never change.</summary>
    public SharedText(byte[] bytes) => _value = bytes;

    public bool IsAbsent => _value is null;

    public int Length
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => _value is string text ? text.Length : _value is null ? 0 : ((byte[])_value).Length;
    }

    /// <summary>Compares bytes with a text.</summary>
    public static int Compare(ReadOnlySpan<byte> bytes, string text)
    {
        for (var i = 0; i < bytes.Length && i < text.Length; i++)
        {
            if (bytes[i] != text[i])
                return bytes[i] - text[i];
        }

        return bytes.Length - text.Length;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int Compare(ReadOnlySpan<byte> bytes, SharedText other) => other._value switch
    {
        string text => Compare(bytes, text),
        byte[] shared => bytes.SequenceCompareTo(shared),
        _ => 1,
    };

    /// <summary>In ordinal order, with an absent text first.</summary>
    public static int Compare(SharedText x, SharedText y) => (x._value, y._value) switch
    {
        (string first, string second) => string.CompareOrdinal(first, second),
        (byte[] bytes, _) => Compare(bytes, y),
        (_, byte[] bytes) => -Compare(bytes, x),
        _ => y.IsAbsent.CompareTo(x.IsAbsent),
    };

    /// <summary>Copies shared bytes on every call.</summary>
    public string? Decode() => _value as string ?? (_value is byte[] bytes ? Encoding.Latin1.GetString(bytes) : null);

    public bool Equals(SharedText other) => Compare(this, other) == 0;

    public override int GetHashCode() => Decode()?.GetHashCode(StringComparison.Ordinal) ?? 0;
}
