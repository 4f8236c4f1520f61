using System.Runtime.InteropServices;

namespace KvStore.Core.Storage.Cold;

/// <summary>
/// Takes the place of a value that has left memory, in its record or page. It exists only in memory, and may be copied
/// within its key and within a turn; a snapshot would miss a copy that is kept longer.
/// </summary>
/// <param name="Hash">The value's <see cref="ContentHash.OfValue"/>, for digests and to verify each read.</param>
/// <param name="Length">The value's length.</param>
/// <param name="KeyHash">The low bits of its key's hash, and below them its partition.</param>
/// <param name="Position">Where the value is; see <see cref="ValueFiles"/>. It is 0 for nowhere.</param>
/// <param name="NextPosition">Where a snapshot has copied it, which counts once that is published; or 0.</param>
[StructLayout(LayoutKind.Sequential, Pack = 1)]
internal readonly record struct ColdValue(ulong Hash, int Length, uint KeyHash, ulong Position, ulong NextPosition)
{
    public const int SizeBytes = 32;

    public static ColdValue In(ReadOnlySpan<byte> stored) => MemoryMarshal.Read<ColdValue>(stored);

    public bool Describes(ReadOnlySpan<byte> value) => value.Length == Length && ContentHash.OfValue(value) == Hash;
}

/// <summary>A value as the keyspace stores it: its bytes, or a <see cref="ColdValue"/> and its reader.</summary>
internal readonly ref struct StoredValue(ReadOnlySpan<byte> stored, ColdReader? reader = null)
{
    /// <summary>The bytes in the record or page.</summary>
    public ReadOnlySpan<byte> Raw { get; } = stored;

    /// <summary>Null unless it is cold.</summary>
    public ColdReader? Reader { get; } = reader;

    public bool IsCold => Reader is not null;

    public ColdValue Cold => ColdValue.In(Raw);

    public int Length => Reader is null ? Raw.Length : Cold.Length;

    /// <summary>Its length if it is cold; otherwise 0.</summary>
    public int ColdBytes => Reader is null ? 0 : Cold.Length;

    public ulong Hash => Reader is null ? ContentHash.OfValue(Raw) : Cold.Hash;

    /// <inheritdoc cref="EntryView.Value"/>
    public ReadOnlySpan<byte> Bytes => Reader is null ? Raw : Reader.Read(Raw);
}
