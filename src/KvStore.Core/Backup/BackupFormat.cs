using System.Buffers.Binary;
using KvStore.Core.Storage;

namespace KvStore.Core.Backup;

/// <summary>
/// The file of a backup. Numbers are little-endian; each checksum, a CRC-32C, takes in the one before it, so that a
/// block that is missing, changed or out of place is noticed, and the end says that nothing was cut off.
/// <code>
/// file   = header { block | code | line | gone | pins | index } end
/// header = "KVBACKUP" version:4 created-ms:8 crc:4
/// block  = length:4 crc:4 count:4 records:length     length > 0; count records (EntryRecord, without origin)
/// code   = length:4 crc:4 -1:4 bytes:length          a function library, from format 4 on; not in the totals
/// line   = length:4 crc:4 kind:4 bytes:length        from format 5 on: a user (-2) or a setting (-3); likewise
/// gone   = length:4 crc:4 -4:4 records:length        from format 5 on: deletions that were set aside; likewise
/// pins   = length:4 crc:4 -5:4 table:length          from format 6 on: see PinFormat; likewise
/// index  = length:4 crc:4 -6:4 commands:length       from format 7 on: a search index or alias; likewise
/// end    = 0:4 crc:4 0:4 entries:8 bytes:8           over all blocks; the file ends here
/// </code>
/// A chunked string is one record or more; see <see cref="StringPart"/>.
/// A field with a deadline is one record; see <see cref="ExpiringField"/>.
/// The checksum of a block or of the end is of the previous checksum, the length, the count, and what follows.
/// </summary>
public static class BackupFormat
{
    /// <summary>The name of the file in the folder of a backup.</summary>
    public const string FileName = "kvstore-backup.kvb";

    /// <summary>The extension of every backup file.</summary>
    public const string Extension = ".kvb";

    /// <summary>The format that is written. Its keys are storage keys (<see cref="StorageKey"/>).</summary>
    public const uint Version = 10;

    /// <summary>The first format with users, settings or deletions.</summary>
    public const uint ConfigurationVersion = 5;

    /// <summary>The first format with pins.</summary>
    public const uint PinsVersion = 6;

    /// <summary>The first format with search indexes.</summary>
    public const uint IndexesVersion = 7;

    /// <summary>The last format without chunked strings and JSON. It has the same layout.</summary>
    public const uint CollectionsVersion = 3;

    /// <summary>The last format whose only collections are hashes. It has the same layout.</summary>
    public const uint HashesOnlyVersion = 2;

    /// <summary>
    /// The oldest format that is read. It has the same layout, but its keys are either storage keys or plain client
    /// keys, and the file does not say which. The two differ only for keys that begin with the byte 0xFF.
    /// </summary>
    public const uint OldestVersion = 1;

    /// <summary>Header, with its checksum.</summary>
    public const int HeaderBytes = 24;

    /// <summary>What stands before the records of a block.</summary>
    public const int BlockHeadBytes = 12;

    /// <summary>What follows the head of the end.</summary>
    public const int TotalsBytes = 16;

    /// <summary>The count of a block that is a function library.</summary>
    internal const int LibraryCount = -1;

    /// <summary>The count of a block that is a user.</summary>
    internal const int UserCount = -2;

    /// <summary>The count of a block that is a setting.</summary>
    internal const int SettingCount = -3;

    /// <summary>The count of a block of deletions.</summary>
    internal const int DeletionsCount = -4;

    /// <summary>The count of the block of pins.</summary>
    internal const int PinsCount = -5;

    /// <summary>The count of a block that is a search index or an alias.</summary>
    internal const int IndexCount = -6;

    // The first formats with these kinds of names.
    private const uint ChunksVersion = 4;
    private const uint ModulesAndDatabasesVersion = 9;

    /// <summary>How every file begins.</summary>
    public static ReadOnlySpan<byte> Magic => "KVBACKUP"u8;

    /// <summary>A format from which on a storage key keeps its meaning.</summary>
    public static uint VersionNeededBy(ReadOnlySpan<byte> name) => VersionNeededBy(StorageKey.Parse(name));

    /// <summary>The checksum of the header's bytes before it.</summary>
    internal static uint HeaderChecksum(ReadOnlySpan<byte> header) => Crc32c.Of(header);

    /// <summary>The checksum of a block or the end.</summary>
    internal static uint BlockChecksum(uint previous, int length, int count, ReadOnlySpan<byte> body)
    {
        Span<byte> head = stackalloc byte[12];
        BinaryPrimitives.WriteUInt32LittleEndian(head, previous);
        BinaryPrimitives.WriteInt32LittleEndian(head[4..], length);
        BinaryPrimitives.WriteInt32LittleEndian(head[8..], count);
        return Crc32c.End(Crc32c.Add(Crc32c.Add(Crc32c.Start, head), body));
    }

    private static uint VersionNeededBy(scoped StorageKey name) => name.Collection switch
    {
        _ when name.Database >= StorageKey.FirstDatabases => ModulesAndDatabasesVersion,
        KeyType.None or KeyType.Hash => HashesOnlyVersion,
        KeyType.Chunks or KeyType.Json or KeyTypes.FieldDeadline => ChunksVersion,
        KeyType.Module => ModulesAndDatabasesVersion,
        _ => CollectionsVersion,
    };
}
