using System.Buffers;

namespace KvStore.DataTypes.Strings;

/// <summary>
/// A copy of a value for a command to change: the keyspace's own bytes are not to be written to. To be disposed of once
/// the keyspace has the new value.
/// </summary>
internal readonly ref struct ValueCopy
{
    private readonly byte[] _rented;

    /// <summary>Copies a value, with zeros behind it where it is shorter than needed.</summary>
    /// <param name="value">The value.</param>
    /// <param name="minLength">How long the copy is at least.</param>
    public ValueCopy(ReadOnlySpan<byte> value, int minLength)
    {
        var length = Math.Max(value.Length, minLength);
        _rented = ArrayPool<byte>.Shared.Rent(length);
        Bytes = _rented.AsSpan(0, length);
        value.CopyTo(Bytes);
        Bytes[value.Length..].Clear();
    }

    /// <summary>The copy.</summary>
    public Span<byte> Bytes { get; }

    /// <summary>Gives its memory back.</summary>
    public void Dispose() => ArrayPool<byte>.Shared.Return(_rented);
}
