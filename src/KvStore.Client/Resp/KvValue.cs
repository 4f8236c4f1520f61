using System.Buffers.Text;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;

namespace KvStore.Client;

/// <summary>
/// A key, field or value: a byte string, made of text (as UTF-8), bytes or a number, and read as any of them. What is
/// not there is <see cref="IsNull"/>, and reads as a null text.
/// </summary>
public readonly struct KvValue : IEquatable<KvValue>
{
    /// <summary>Stands in the place of text or bytes for a value that is a number, in <see cref="_bits"/>.</summary>
    private static readonly object Number = new();

    // A string, a byte[], Number, or null. The bits are the number; or where in the array the bytes begin, and how many
    // there are.
    private readonly object? _source;
    private readonly long _bits;

    private KvValue(object? source, long bits = 0)
    {
        _source = source;
        _bits = bits;
    }

    private KvValue(byte[] bytes, int start, int length)
        : this(bytes, ((long)start << 32) | (uint)length)
    {
    }

    /// <summary>True for what is not there, as the value of a key that does not exist.</summary>
    public bool IsNull => _source is null;

    /// <summary>How many bytes there are.</summary>
    public int Length => _source switch
    {
        string text => Encoding.UTF8.GetByteCount(text),
        byte[] => (int)_bits,
        null => 0,
        _ => DigitsOf(_bits),
    };

    /// <summary>Text, as UTF-8.</summary>
    public static implicit operator KvValue(string? text) => new(text);

    /// <summary>Bytes, which are not copied: don't change them while the command is under way.</summary>
    public static implicit operator KvValue(byte[]? bytes) =>
        bytes is null ? default : new KvValue(bytes, 0, bytes.Length);

    /// <summary>Bytes, which are not copied: don't change them while the command is under way.</summary>
    public static implicit operator KvValue(ReadOnlyMemory<byte> bytes) =>
        MemoryMarshal.TryGetArray(bytes, out var array)
            ? new KvValue(array.Array ?? [], array.Offset, array.Count)
            : bytes.ToArray();

    /// <summary>An integer, as its decimal digits.</summary>
    public static implicit operator KvValue(long number) => new(Number, number);

    /// <summary>An integer, as its decimal digits.</summary>
    public static implicit operator KvValue(int number) => (long)number;

    /// <summary>An integer, as its decimal digits.</summary>
    public static implicit operator KvValue(uint number) => (long)number;

    /// <summary>
    /// An integer, as its decimal digits. Without this one C# would take it for a floating point number.
    /// </summary>
    public static implicit operator KvValue(ulong number) =>
        number <= long.MaxValue ? (long)number : number.ToString(CultureInfo.InvariantCulture);

    /// <summary>A floating point number, as its shortest text.</summary>
    public static implicit operator KvValue(double number)
    {
        // .NET prints 2^-25 and 2^-958 one digit short.
        var text = number.ToString("R", CultureInfo.InvariantCulture);
        return double.IsPow2(Math.Abs(number)) && !double.Parse(text, CultureInfo.InvariantCulture).Equals(number)
            ? number.ToString("G17", CultureInfo.InvariantCulture)
            : text;
    }

    /// <summary>The text; null for what is not there.</summary>
    public static implicit operator string?(KvValue value) => value.IsNull ? null : value.ToString();

    /// <summary>The bytes; null for what is not there.</summary>
    public static explicit operator byte[]?(KvValue value) => value.IsNull ? null : value.ToArray();

    /// <summary>The integer; 0 for what is not there, as INCR takes it.</summary>
    /// <exception cref="FormatException">It is none.</exception>
    public static explicit operator long(KvValue value) =>
        value.IsNull ? 0
            : value.TryGetInteger(out var number) ? number
            : throw new FormatException($"'{value}' is not a 64-bit integer");

    /// <summary>The number; 0 for what is not there.</summary>
    /// <exception cref="FormatException">It is none.</exception>
    public static explicit operator double(KvValue value) => value.IsNull ? 0 : value.ToString() switch
    {
        // Scores of sorted sets, as Redis writes them.
        "inf" or "+inf" => double.PositiveInfinity,
        "-inf" => double.NegativeInfinity,
        var text => double.Parse(text, NumberStyles.Float, CultureInfo.InvariantCulture),
    };

    /// <summary>Whether both are the same bytes.</summary>
    public static bool operator ==(KvValue left, KvValue right) => left.Equals(right);

    /// <summary>Whether they are other bytes.</summary>
    public static bool operator !=(KvValue left, KvValue right) => !left.Equals(right);

    /// <summary>Reads the value as an integer; false where it is none.</summary>
    public bool TryGetInteger(out long number)
    {
        number = _bits;
        if (ReferenceEquals(_source, Number))
            return true;
        var bytes = AsMemory().Span;
        return Utf8Parser.TryParse(bytes, out number, out var read) && read == bytes.Length;
    }

    /// <summary>The bytes, copied only where the value was not made of bytes.</summary>
    public ReadOnlyMemory<byte> AsMemory()
    {
        if (_source is byte[] array)
            return array.AsMemory((int)(_bits >> 32), (int)_bits);
        return ToArray();
    }

    /// <summary>The bytes, copied.</summary>
    public byte[] ToArray()
    {
        var bytes = new byte[Length];
        CopyTo(bytes);
        return bytes;
    }

    /// <summary>The bytes as UTF-8 text; empty for what is not there.</summary>
    public override string ToString() => _source switch
    {
        string text => text,
        byte[] => Encoding.UTF8.GetString(AsMemory().Span),
        null => "",
        _ => _bits.ToString(CultureInfo.InvariantCulture),
    };

    /// <inheritdoc/>
    public bool Equals(KvValue other)
    {
        if (_source is null || other._source is null)
            return _source == other._source;
        return _source is string text && other._source is string same
            ? text == same
            : AsMemory().Span.SequenceEqual(other.AsMemory().Span);
    }

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is KvValue other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode()
    {
        var hash = default(HashCode);
        hash.AddBytes(AsMemory().Span);
        return hash.ToHashCode();
    }

    /// <summary>Writes the bytes, of which there are <see cref="Length"/>.</summary>
    internal void CopyTo(Span<byte> destination)
    {
        if (_source is string text)
            Encoding.UTF8.GetBytes(text, destination);
        else if (_source is byte[])
            AsMemory().Span.CopyTo(destination);
        else if (_source is not null)
            Utf8Formatter.TryFormat(_bits, destination, out _);
    }

    private static int DigitsOf(long number)
    {
        Span<byte> digits = stackalloc byte[20];
        Utf8Formatter.TryFormat(number, digits, out var length);
        return length;
    }
}
