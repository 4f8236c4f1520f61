using System.Buffers;
using System.Buffers.Binary;
using KvStore.Core.Versioning;

namespace KvStore.Core.Backup;

/// <summary>
/// Encodes a backup (<see cref="BackupFormat"/>) into a buffer. The caller may drain the buffer between any two calls.
/// The backup is valid only after <see cref="Complete"/>.
/// </summary>
public sealed class BackupEncoder
{
    /// <summary>The size at which <see cref="Add"/> ends a block. A reader keeps one block in memory.</summary>
    public const int BlockBytes = 256 * 1024;

    private readonly IBufferWriter<byte> _output;
    private readonly ArrayBufferWriter<byte> _pending = new();
    private readonly ArrayBufferWriter<byte> _deletions = new();
    private int _pendingCount;
    private uint _checksum;
    private long _recordBytes;

    /// <summary>Writes the header.</summary>
    /// <param name="output">Receives the bytes of the file, in order.</param>
    /// <param name="createdAtMs">When the backup was started, in Unix milliseconds.</param>
    public BackupEncoder(IBufferWriter<byte> output, long createdAtMs)
    {
        _output = output;
        Span<byte> header = stackalloc byte[BackupFormat.HeaderBytes];
        BackupFormat.Magic.CopyTo(header);
        BinaryPrimitives.WriteUInt32LittleEndian(header[8..], BackupFormat.Version);
        BinaryPrimitives.WriteInt64LittleEndian(header[12..], createdAtMs);
        _checksum = BackupFormat.HeaderChecksum(header[..20]);
        BinaryPrimitives.WriteUInt32LittleEndian(header[20..], _checksum);
        Emit(header);
    }

    /// <summary>The number of records added so far.</summary>
    public long Entries { get; private set; }

    /// <summary>The number of deletions added so far.</summary>
    public long Deletions { get; private set; }

    /// <summary>The number of bytes written to the output so far; the file's length after completion.</summary>
    public long Length { get; private set; }

    /// <summary>Adds one record. It reaches the output when its block is full, or at the end.</summary>
    public void Add(scoped in EntryRecord record)
    {
        var room = _pending.GetSpan(EntryRecord.MaxSize(record.Key.Length, record.Value.Length));
        _pending.Advance(record.Write(room, IncarnationId.None));
        _pendingCount++;
        Entries++;
        if (_pending.WrittenCount >= BlockBytes)
            EmitPending();
    }

    /// <summary>Adds the code of a function library.</summary>
    public void AddLibrary(ReadOnlySpan<byte> code)
    {
        ArgumentOutOfRangeException.ThrowIfZero(code.Length, nameof(code));
        EmitBlock(code.Length, BackupFormat.LibraryCount, code);
    }

    /// <summary>Adds a user: its name, a space, and its rules.</summary>
    public void AddUser(ReadOnlySpan<byte> line) => EmitBlock(line.Length, BackupFormat.UserCount, line);

    /// <summary>Adds a setting: its name, a space, and its value.</summary>
    public void AddSetting(ReadOnlySpan<byte> line) => EmitBlock(line.Length, BackupFormat.SettingCount, line);

    /// <summary>Adds the pins, as <see cref="PinFormat"/> writes them.</summary>
    public void AddPins(ReadOnlySpan<byte> table) => EmitBlock(table.Length, BackupFormat.PinsCount, table);

    /// <summary>Adds a search index or alias, as <see cref="StoredCommands"/>.</summary>
    public void AddIndex(ReadOnlySpan<byte> commands) => EmitBlock(commands.Length, BackupFormat.IndexCount, commands);

    /// <summary>Adds the deletion of a key or member.</summary>
    public void AddDeletion(ReadOnlySpan<byte> name, VersionStamp version)
    {
        var record = new EntryRecord(RecordKind.Deleted, version, VersionStamp.None, 0, name, []);
        _deletions.Advance(record.Write(_deletions.GetSpan(EntryRecord.MaxSize(name.Length, 0)), IncarnationId.None));
        Deletions++;
        if (_deletions.WrittenCount >= BlockBytes)
            EmitDeletions();
    }

    /// <summary>Writes the last block and the end marker with the totals. Call it once.</summary>
    public void Complete()
    {
        EmitPending();
        EmitDeletions();
        Span<byte> totals = stackalloc byte[BackupFormat.TotalsBytes];
        BinaryPrimitives.WriteInt64LittleEndian(totals, Entries);
        BinaryPrimitives.WriteInt64LittleEndian(totals[8..], _recordBytes);
        EmitBlock(0, 0, totals);
    }

    private void EmitDeletions()
    {
        if (_deletions.WrittenCount > 0)
            EmitBlock(_deletions.WrittenCount, BackupFormat.DeletionsCount, _deletions.WrittenSpan);
        _deletions.ResetWrittenCount();
    }

    private void EmitPending()
    {
        // An empty block would read as the end marker.
        if (_pendingCount == 0)
            return;
        EmitBlock(_pending.WrittenCount, _pendingCount, _pending.WrittenSpan);
        _recordBytes += _pending.WrittenCount;
        _pending.ResetWrittenCount();
        _pendingCount = 0;
    }

    private void EmitBlock(int length, int count, ReadOnlySpan<byte> body)
    {
        _checksum = BackupFormat.BlockChecksum(_checksum, length, count, body);
        Span<byte> head = stackalloc byte[BackupFormat.BlockHeadBytes];
        BinaryPrimitives.WriteInt32LittleEndian(head, length);
        BinaryPrimitives.WriteUInt32LittleEndian(head[4..], _checksum);
        BinaryPrimitives.WriteInt32LittleEndian(head[8..], count);
        Emit(head);
        Emit(body);
    }

    private void Emit(ReadOnlySpan<byte> bytes)
    {
        _output.Write(bytes);
        Length += bytes.Length;
    }
}
