using System.Buffers;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.LogItems;

/// <summary>
/// Converts items from files of log format 1. There an entry's name is the key as the client gave it, so a key that
/// begins with 0xFF would be misread as a <see cref="StorageKey"/> of another database or of a collection.
/// </summary>
internal static class FirstFormat
{
    /// <summary>The format that introduced storage keys.</summary>
    public const int VersionWithHashes = 2;

    private const int Version = 1;
    private const int VersionWithExpiryEntries = 3;
    private const int VersionWithAllCollections = 4;
    private const int VersionWithChunks = 7;

    /// <summary>An item from a file of any format, with storage keys as names.</summary>
    /// <exception cref="FormatException">Its records are malformed.</exception>
    public static LogItem Convert(LogItem item, int format) => item switch
    {
        MutationsItem { Message: var old } when HasOldName(old.Records.Span, old.Origin, format) =>
            new MutationsItem(old with { Records = Convert(old.Records.Span, old.Origin, format) }),
        EntriesItem entries when HasOldName(entries.Records.Span, IncarnationId.None, format) =>
            entries with { Records = Convert(entries.Records.Span, IncarnationId.None, format) },
        _ => item,
    };

    /// <summary>
    /// Whether a name is a key of format 1 that the first release of format 2 copied without converting it. Only names
    /// that are no valid storage key can be recognised.
    /// </summary>
    public static bool IsUnconverted(ReadOnlySpan<byte> name) =>
        !StorageKey.IsPlain(0, name)
        && StorageKey.Parse(name) is { IsMember: false, Database: 0 } parsed
        && (parsed.Key.Length == name.Length || StorageKey.IsPlain(0, parsed.Key));

    /// <summary>The record under the storage key of its name.</summary>
    public static EntryRecord Convert(scoped in EntryRecord old) => new(
        old.Kind,
        old.Version,
        old.Replaced,
        old.ExpiresAtMs,
        new StorageKey(0, old.Key).ToArray(),
        old.Value);

    /// <summary>The records with storage keys as names.</summary>
    public static ReadOnlyMemory<byte> Convert(ReadOnlySpan<byte> records, IncarnationId origin, int format = Version)
    {
        var converted = new ArrayBufferWriter<byte>(records.Length + EntryRecord.MaxSize(0, 0));
        byte[] buffer = [];
        while (!records.IsEmpty)
        {
            var old = EntryRecord.Read(ref records, origin);
            var name = IsOldName(old.Key, format) ? new StorageKey(0, old.Key).In(ref buffer) : old.Key;
            var record = new EntryRecord(old.Kind, old.Version, old.Replaced, old.ExpiresAtMs, name, old.Value);
            converted.Advance(
                record.Write(converted.GetSpan(EntryRecord.MaxSize(name.Length, old.Value.Length)), origin));
        }
        return converted.WrittenMemory;
    }

    // A name that looks like something that its format does not have is an unconverted key.
    private static bool IsOldName(ReadOnlySpan<byte> name, int format) =>
        format == Version || StorageKey.Parse(name).Collection switch
        {
            _ when StorageKey.DatabaseOf(name) >= StorageKey.FirstDatabases => format < VersionWithChunks,
            KeyType.None or KeyType.Hash => false,
            KeyTypes.Expiry => format < VersionWithExpiryEntries,
            KeyType.Chunks or KeyType.Json => format < VersionWithChunks,
            KeyType.Module or KeyTypes.FieldDeadline => format < VersionWithChunks,
            _ => format < VersionWithAllCollections,
        };

    private static bool HasOldName(ReadOnlySpan<byte> records, IncarnationId origin, int format)
    {
        while (format < VersionWithChunks && !records.IsEmpty)
        {
            if (IsOldName(EntryRecord.Read(ref records, origin).Key, format))
                return true;
        }
        return false;
    }
}
