using System.Runtime.InteropServices;

namespace KvStore.TimeSeries.Storage;

/// <summary>
/// The members of a series. Each may be missing.
/// <code>
/// 07                    SeriesHeader
/// 07 00                 empty; written to raise the key's version when another writer's chunk is deleted
/// 07 01                 Labels
/// 07 02                 the key of the series that is compacted into this one
/// 07 03 destination     the OpenBucket of a rule
/// 07 04 destination     Rule
/// 07 lane first writer  Chunk
/// </code>
/// </summary>
internal static class SeriesMembers
{
    public const byte Kind = 7;
    public const byte BucketTag = 3;
    public const byte RuleTag = 4;

    public static ReadOnlySpan<byte> Header => [Kind];

    public static ReadOnlySpan<byte> Deletion => [Kind, 0];

    public static ReadOnlySpan<byte> Labels => [Kind, 1];

    public static ReadOnlySpan<byte> Source => [Kind, 2];

    /// <summary>Whether a member names another series.</summary>
    public static bool NamesReference(ReadOnlySpan<byte> name) =>
        name is [Kind, RuleTag or BucketTag, ..] || name.SequenceEqual(Source);

    public static bool IsValid(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value) => name switch
    {
        [Kind] => TryRead(value, out SeriesHeader header) && header.IsValid,
        [Kind, 0] => value.IsEmpty,
        [Kind, 1] => Storage.Labels.Read(value).ToBytes().AsSpan().SequenceEqual(value),
        [Kind, 2] => true,
        [Kind, BucketTag, ..] => TryRead(value, out OpenBucket _),
        [Kind, RuleTag, ..] => TryRead(value, out Rule rule) && rule.IsValid,
        _ => new Chunk(name, value).IsValid(),
    };

    /// <summary>Reads a struct whose fields have no padding. All supported processors are little-endian.</summary>
    public static bool TryRead<T>(ReadOnlySpan<byte> bytes, out T value)
        where T : unmanaged => MemoryMarshal.TryRead(bytes, out value) && bytes.Length == BytesOf(in value).Length;

    public static ReadOnlySpan<byte> BytesOf<T>(ref readonly T value)
        where T : unmanaged => MemoryMarshal.AsBytes(new ReadOnlySpan<T>(in value));
}
