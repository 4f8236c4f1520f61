using System.Buffers.Binary;
using KvStore.Core.Binary;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Backup;

/// <summary>Fills <paramref name="destination"/> with the backup's bytes from <paramref name="offset"/> on.</summary>
public delegate void BackupSource(long offset, Span<byte> destination);

/// <summary>
/// Decodes a backup (<see cref="BackupFormat"/>) block by block and verifies it. Damage is reported as a
/// <see cref="FormatException"/> whose message continues a sentence that begins with the file's name.
/// </summary>
public sealed class BackupDecoder
{
    private readonly BackupSource _source;
    private readonly long _length;
    private readonly List<byte[]> _libraries = [];
    private readonly List<byte[]> _users = [];
    private readonly List<byte[]> _settings = [];
    private readonly List<byte[]> _indexes = [];
    private readonly List<(byte[] Name, VersionStamp Version)> _deletions = [];
    private byte[] _body = [];
    private long _position;
    private uint _checksum;
    private long _recordBytes;

    /// <summary>Reads the header of a backup that is in memory.</summary>
    /// <exception cref="FormatException">It is not a backup, is damaged, or has an unknown format.</exception>
    public BackupDecoder(ReadOnlyMemory<byte> file)
        : this(file.Length, (offset, into) => file.Span.Slice((int)offset, into.Length).CopyTo(into))
    {
    }

    /// <summary>Reads the header.</summary>
    /// <param name="length">The length of the file in bytes. The source is never asked for more.</param>
    /// <param name="source">Reads the file.</param>
    /// <exception cref="FormatException">It is not a backup, is damaged, or has an unknown format.</exception>
    public BackupDecoder(long length, BackupSource source)
    {
        (_length, _source) = (length, source);
        Span<byte> header = stackalloc byte[BackupFormat.HeaderBytes];
        if (!TryFill(header) || !header.StartsWith(BackupFormat.Magic))
            throw new FormatException("is not a backup");
        _checksum = BinaryPrimitives.ReadUInt32LittleEndian(header[20..]);
        if (_checksum != BackupFormat.HeaderChecksum(header[..20]))
            throw Damaged(0, "the checksum is wrong");
        Version = BinaryPrimitives.ReadUInt32LittleEndian(header[8..]);
        if (Version is < BackupFormat.OldestVersion or > BackupFormat.Version)
            throw new FormatException(
                $"is a backup of format {Version}; this release reads formats "
                + $"{BackupFormat.OldestVersion} to {BackupFormat.Version}");
        CreatedAtMs = BinaryPrimitives.ReadInt64LittleEndian(header[12..]);
    }

    /// <summary>The format number of the file.</summary>
    public uint Version { get; }

    /// <summary>When the backup was started, by the node's clock, in Unix milliseconds.</summary>
    public long CreatedAtMs { get; }

    /// <summary>The number of records read so far.</summary>
    public long Entries { get; private set; }

    /// <summary>The code of the function libraries read so far.</summary>
    public IReadOnlyList<byte[]> Libraries => _libraries;

    /// <summary>The users read so far; see <see cref="BackupEncoder.AddUser"/>.</summary>
    public IReadOnlyList<byte[]> Users => _users;

    /// <summary>The settings read so far; see <see cref="BackupEncoder.AddSetting"/>.</summary>
    public IReadOnlyList<byte[]> Settings => _settings;

    /// <summary>The search indexes and aliases read so far; see <see cref="BackupEncoder.AddIndex"/>.</summary>
    public IReadOnlyList<byte[]> Indexes => _indexes;

    /// <summary>The deletions read so far. They were all in one node's memory, which bounds them.</summary>
    public IReadOnlyList<(byte[] Name, VersionStamp Version)> Deletions => _deletions;

    /// <summary>The pins, once their block is read.</summary>
    public PinTable Pins { get; private set; } = PinTable.None;

    /// <summary>Reads the next block of records; false at the verified end of the file.</summary>
    /// <param name="records">Valid <see cref="EntryRecord"/>s without origin, usable until the next call.</param>
    /// <param name="count">The number of records.</param>
    /// <exception cref="FormatException">The file is damaged or truncated.</exception>
    public bool TryRead(out ReadOnlyMemory<byte> records, out int count)
    {
        while (TryReadBlock(out records, out count))
        {
            if (AreDeletions(count) || ArePins(count))
                continue;
            if (ListFor(count) is not { } list)
                return true;
            list.Add(records.ToArray());
        }
        return false;
    }

    private bool AreDeletions(int count) =>
        count == BackupFormat.DeletionsCount && Version >= BackupFormat.ConfigurationVersion;

    private bool ArePins(int count) => count == BackupFormat.PinsCount && Version >= BackupFormat.PinsVersion;

    private List<byte[]>? ListFor(int count) => (count, Version) switch
    {
        (BackupFormat.LibraryCount, > BackupFormat.CollectionsVersion) => _libraries,
        (BackupFormat.UserCount, >= BackupFormat.ConfigurationVersion) => _users,
        (BackupFormat.SettingCount, >= BackupFormat.ConfigurationVersion) => _settings,
        (BackupFormat.IndexCount, >= BackupFormat.IndexesVersion) => _indexes,
        _ => null,
    };

    private bool TryReadBlock(out ReadOnlyMemory<byte> records, out int count)
    {
        records = default;
        var at = _position;
        Span<byte> head = stackalloc byte[BackupFormat.BlockHeadBytes];
        if (!TryFill(head))
            throw Damaged(at, "the file is cut short");
        var length = BinaryPrimitives.ReadInt32LittleEndian(head);
        count = BinaryPrimitives.ReadInt32LittleEndian(head[8..]);
        var isEnd = length == 0;
        var bodyLength = isEnd ? BackupFormat.TotalsBytes : length;
        // A damaged length must not become an allocation.
        if (bodyLength < 0 || bodyLength > _length - _position)
            throw Damaged(at, "the block is longer than the rest of the file");
        if (_body.Length < bodyLength)
            _body = new byte[bodyLength];
        var body = _body.AsMemory(0, bodyLength);
        Fill(body.Span);
        _checksum = BackupFormat.BlockChecksum(_checksum, length, count, body.Span);
        if (_checksum != BinaryPrimitives.ReadUInt32LittleEndian(head[4..]))
            throw Damaged(at, "the checksum is wrong");
        if (isEnd)
        {
            CheckEnd(body.Span, at);
            return false;
        }
        if (AreDeletions(count))
            ReadDeletions(body.Span, at);
        else if (ArePins(count))
            ReadPins(body, at);
        else if (ListFor(count) is null)
            CheckRecords(body.Span, count, at);
        records = body;
        return true;
    }

    private static FormatException Damaged(long at, string what) => new($"is damaged at byte {at}: {what}");

    private void ReadPins(ReadOnlyMemory<byte> table, long at)
    {
        try
        {
            var from = new ByteReader(table, "pins");
            Pins = from.Pins();
            from.End();
        }
        catch (FormatException error)
        {
            throw Damaged(at, error.Message);
        }
    }

    private void ReadDeletions(ReadOnlySpan<byte> records, long at)
    {
        try
        {
            while (!records.IsEmpty)
            {
                if (EntryRecord.Read(ref records, IncarnationId.None) is not { Kind: RecordKind.Deleted } record)
                    throw new FormatException("a block of deletions has another record");
                _deletions.Add((record.Key.ToArray(), record.Version));
            }
        }
        catch (FormatException error)
        {
            throw Damaged(at, error.Message);
        }
    }

    private void CheckRecords(ReadOnlySpan<byte> records, int count, long at)
    {
        try
        {
            EntryRecord.Validate(records, count);
        }
        catch (FormatException error)
        {
            throw Damaged(at, error.Message);
        }
        Entries += count;
        _recordBytes += records.Length;
    }

    private void CheckEnd(ReadOnlySpan<byte> totals, long at)
    {
        if (BinaryPrimitives.ReadInt64LittleEndian(totals) != Entries
            || BinaryPrimitives.ReadInt64LittleEndian(totals[8..]) != _recordBytes)
            throw Damaged(at, "the totals do not match the blocks");
        if (_position != _length)
            throw Damaged(_position, "there are bytes after the end");
    }

    private bool TryFill(Span<byte> destination)
    {
        if (destination.Length > _length - _position)
            return false;
        Fill(destination);
        return true;
    }

    private void Fill(Span<byte> destination)
    {
        _source(_position, destination);
        _position += destination.Length;
    }
}
