using KvStore.Core.Storage;

namespace KvStore.Core.Backup;

/// <summary>How the names in a backup are to be read. They differ only for names that begin with 0xFF.</summary>
public enum KeyEncoding
{
    /// <summary>Names are <see cref="StorageKey"/>s, with databases and members of collections.</summary>
    Encoded,

    /// <summary>As <see cref="Encoded"/>, from a release whose only collections were hashes.</summary>
    HashesOnly,

    /// <summary>Names are keys of database 0 as clients gave them, from a release without collections.</summary>
    Plain,

    /// <summary>As <see cref="Encoded"/>, from a release without chunked strings.</summary>
    WithoutChunks,
}

/// <summary>
/// Finds the <see cref="KeyEncoding"/> of a backup. Format 1 does not record it, but every backup of that format lists
/// its entries by ascending partition, and a name's partition depends on the encoding. An encoding under which the
/// order is broken is ruled out.
/// </summary>
/// <param name="version">The format number of the file.</param>
public sealed class BackupKeys(uint version)
{
    // The last partition under each encoding; null once the order is broken.
    private int? _encodedPartition = 0;
    private int? _plainPartition = 0;
    private bool _encodingsDiffer;
    private byte[] _name = [];

    /// <summary>The encoding of the names added so far; null where the file does not tell.</summary>
    public KeyEncoding? Encoding =>
        !_encodingsDiffer ? Encoded
        : (_encodedPartition, _plainPartition) switch
        {
            (not null, null) => Encoded,
            (null, not null) => KeyEncoding.Plain,
            _ => null,
        };

    /// <summary>The encoding of the file if its names are not plain.</summary>
    public KeyEncoding Encoded => version switch
    {
        <= BackupFormat.HashesOnlyVersion => KeyEncoding.HashesOnly,
        BackupFormat.CollectionsVersion => KeyEncoding.WithoutChunks,
        _ => KeyEncoding.Encoded,
    };

    /// <summary>Whether both encodings give the same entries, or the format number settles it.</summary>
    public bool IsIrrelevant => !_encodingsDiffer;

    /// <summary>The storage key for a name in a backup; it may point into <paramref name="buffer"/>.</summary>
    public static ReadOnlySpan<byte> StorageKeyOf(ReadOnlySpan<byte> name, KeyEncoding encoding, ref byte[] buffer) =>
        // A name that no encoder produces is a plain key that an earlier upgrade did not convert.
        encoding != KeyEncoding.Plain && IsEncoded(name, encoding, ref buffer)
            ? name
            : new StorageKey(0, name).In(ref buffer);

    /// <summary>Adds the next name of the file.</summary>
    public void Add(ReadOnlySpan<byte> name)
    {
        if (version > BackupFormat.OldestVersion)
            return;
        _encodingsDiffer |= !StorageKey.IsPlain(0, name) && IsEncoded(name, Encoded, ref _name);
        var isOfLaterType = BackupFormat.VersionNeededBy(name) > BackupFormat.HashesOnlyVersion;
        Follow(ref _encodedPartition, isOfLaterType ? StorageKeyOf(name, KeyEncoding.Plain, ref _name) : name);
        Follow(ref _plainPartition, StorageKeyOf(name, KeyEncoding.Plain, ref _name));
    }

    // No backup contains expiry entries.
    private static bool IsEncoded(ReadOnlySpan<byte> name, KeyEncoding encoding, ref byte[] buffer) =>
        !StorageKey.NamesExpiry(name)
        && BackupFormat.VersionNeededBy(name) <= LastFormatOf(encoding)
        && StorageKey.Parse(name).In(ref buffer).SequenceEqual(name);

    private static uint LastFormatOf(KeyEncoding encoding) => encoding switch
    {
        KeyEncoding.Encoded => BackupFormat.Version,
        KeyEncoding.WithoutChunks => BackupFormat.CollectionsVersion,
        _ => BackupFormat.HashesOnlyVersion,
    };

    private static void Follow(ref int? last, ReadOnlySpan<byte> storageKey)
    {
        var partition = Slot.Of(storageKey) / Keyspace.SlotsPerPartition;
        last = partition >= last ? partition : null;
    }
}
