using System.Buffers;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.LogItems;

// Every reader of a log or snapshot passes its items through Convert, so no other code sees an old name.
//
// Older data also differs inside values, which only their own types can read: registries (ReplicaRegistry), unsplit
// definitions (DefinitionSet), a consumer's single time (ConsumerTimes), and numbers that end in E-0 (FieldReader).
// Old backups are read by BackupKeys.

/// <summary>
/// Converts items from files of log format 1. There an entry's name is the key as the client gave it, so a key that
/// begins with 0xFF would be misread as a <see cref="StorageKey"/> of another database or of a collection.
/// </summary>
internal static class FirstFormat
{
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

    private static ReadOnlyMemory<byte> Convert(ReadOnlySpan<byte> records, IncarnationId origin, int format)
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
        format == Version || IsUnconverted(name) || StorageKey.Parse(name).Collection switch
        {
            _ when StorageKey.DatabaseOf(name) >= StorageKey.FirstDatabases => format < VersionWithChunks,
            KeyType.None or KeyType.Hash => false,
            KeyTypes.Expiry => format < VersionWithExpiryEntries,
            KeyType.Chunks or KeyType.Json => format < VersionWithChunks,
            KeyType.Module or KeyTypes.FieldDeadline => format < VersionWithChunks,
            _ => format < VersionWithAllCollections,
        };

    // The first release of format 2 copied keys of format 1 as they were. Only invalid storage keys can be recognised.
    private static bool IsUnconverted(ReadOnlySpan<byte> name) =>
        !StorageKey.IsPlain(0, name)
        && StorageKey.Parse(name) is { IsMember: false, Database: 0 } parsed
        && (parsed.Key.Length == name.Length || StorageKey.IsPlain(0, parsed.Key));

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
