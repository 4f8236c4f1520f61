using System.Buffers.Binary;

namespace KvStore.Core.Storage;

/// <summary>
/// The members of a <see cref="KeyType.Chunks"/> string. The format is stored, so it never changes.
/// <code>
///   name    number:4, big-endian       the chunk begins at byte number × 1,024
///   value   up to 1,024 bytes          zeros follow; the string ends where the value of its last chunk ends
/// </code>
/// The length is not stored, so it cannot hide a chunk that another node has added concurrently.
/// </summary>
public static class Chunks
{
    /// <summary>The size of a chunk. One write costs this much, and each chunk has the overhead of an entry.</summary>
    public const int Bytes = 1024;

    /// <summary>The size of a name.</summary>
    public const int NameBytes = sizeof(int);

    /// <summary>The longest string, as in Redis.</summary>
    public const int MaxStringBytes = 512 * 1024 * 1024;

    /// <summary>A shorter value has too little to gain from leaving its zeros out.</summary>
    private const int MinSparseBytes = 16 * Bytes;

    /// <summary>Whether a value is long, and more than half of its chunks would be all zeros.</summary>
    public static bool IsSparse(ReadOnlySpan<byte> value)
    {
        if (value.Length < MinSparseBytes)
            return false;
        var zeros = 0;
        for (var rest = value; rest.Length >= Bytes; rest = rest[Bytes..])
            zeros += rest[..Bytes].ContainsAnyExcept((byte)0) ? 0 : Bytes;
        return zeros > value.Length / 2;
    }

    /// <summary>How many chunks cover a length.</summary>
    public static int CountFor(int length) => (length + Bytes - 1) / Bytes;

    /// <summary>The number in a name.</summary>
    public static int NumberOf(ReadOnlySpan<byte> name) => BinaryPrimitives.ReadInt32BigEndian(name);

    /// <summary>Encodes a name into a buffer of <see cref="NameBytes"/>, and returns it.</summary>
    public static ReadOnlySpan<byte> NameOf(int number, Span<byte> buffer)
    {
        BinaryPrimitives.WriteInt32BigEndian(buffer, number);
        return buffer;
    }

    /// <summary>Whether a member has this format.</summary>
    public static bool IsValid(ReadOnlySpan<byte> name, int valueLength) =>
        name.Length == NameBytes && NumberOf(name) is >= 0 and < MaxStringBytes / Bytes && valueLength <= Bytes;

    /// <summary>The part of a whole chunk that is stored, in a string of this length.</summary>
    public static ReadOnlySpan<byte> Trim(ReadOnlySpan<byte> chunk, int number, int length) =>
        number == CountFor(length) - 1
            ? chunk[..(length - (number * Bytes))]
            : chunk[..(chunk[..Bytes].LastIndexOfAnyExcept((byte)0) + 1)];
}
