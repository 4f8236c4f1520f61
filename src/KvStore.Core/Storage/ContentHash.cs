using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using KvStore.Core.Memory;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <summary>
/// Hashes of contents that every node computes alike: fixed seeds, and an expired tombstone hashes as the value it was.
/// </summary>
public static class ContentHash
{
    private const ulong ValueSeed = 0x9e3779b97f4a7c15;
    private const ulong LowSeed = 0xd6e8feb86659fd93;
    private const ulong HighSeed = 0xc2b2ae3d27d4eb4f;

    /// <summary>The hash of a value's bytes: what an expired tombstone keeps of it.</summary>
    public static ulong OfValue(ReadOnlySpan<byte> value) => ByteHash.Of(value, ValueSeed);

    /// <summary>
    /// The hash by which two entries of one version are told apart, which a sound cluster never needs.
    /// </summary>
    public static ulong OfEntry(in EntryView entry)
    {
        var value = entry.Kind switch
        {
            EntryKind.Deleted => 0UL,
            EntryKind.Expired => BinaryPrimitives.ReadUInt64LittleEndian(entry.Stored.Raw),
            EntryKind.Missing => ~BinaryPrimitives.ReadUInt64LittleEndian(entry.Stored.Raw),
            _ => entry.Stored.Hash,
        };
        return OfEntry(entry, value);
    }

    /// <summary>
    /// The term of one key in a digest. Digests add terms modulo 2^128; the terms are not linear in anything an entry
    /// holds, so that contents that were swapped between keys do not cancel.
    /// </summary>
    public static UInt128 DigestTerm(ReadOnlySpan<byte> key, in EntryView entry) => Term(OfKey(key), entry);

    /// <summary>
    /// A <see cref="DigestTerm"/>, for a key that has several terms: an overwrite takes the old one away and adds the
    /// new one.
    /// </summary>
    internal static UInt128 Term(KeyHash key, in EntryView entry) => TermOfContent(key, entry, OfEntry(entry));

    /// <summary>The same for a value whose <see cref="OfValue"/> is known.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static UInt128 Term(KeyHash key, in EntryView entry, ulong valueHash) =>
        TermOfContent(key, entry, OfEntry(entry, valueHash));

    /// <summary>The change of a digest when a value is deleted at a version.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static UInt128 OfDeleting(ReadOnlySpan<byte> key, in EntryView value, VersionStamp version)
    {
        var hash = OfKey(key);
        return Term(hash, new(version, EntryKind.Deleted, 0, []), 0) - Term(hash, value, value.Stored.Hash);
    }

    /// <summary>Copies a long value to memory that it does not overlap, and returns its hash.</summary>
    internal static ulong CopyValue(ReadOnlySpan<byte> value, Span<byte> to) => ByteHash.Copy(value, to, ValueSeed);

    internal static KeyHash OfKey(ReadOnlySpan<byte> key) => new(ByteHash.Of(key, LowSeed), ByteHash.Of(key, HighSeed));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong OfEntry(in EntryView entry, ulong valueHash)
    {
        var deleted = entry.Kind == EntryKind.Deleted ? 1UL : 0UL;
        return ByteHash.Mix(valueHash ^ LowSeed, (ulong)entry.ExpiresAtMs ^ deleted ^ HighSeed);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static UInt128 TermOfContent(KeyHash key, in EntryView entry, ulong content)
    {
        var version = ByteHash.Mix(entry.Version.Clock ^ LowSeed, entry.Version.Incarnation.Value ^ HighSeed);
        var low = ByteHash.Mix(key.Low ^ content, version ^ ValueSeed);
        var high = ByteHash.Mix(key.High ^ version, content ^ ValueSeed);
        return new UInt128(high, low);
    }

    /// <summary>What a key contributes to its terms.</summary>
    internal readonly record struct KeyHash(ulong Low, ulong High);
}
