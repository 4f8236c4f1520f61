using KvStore.Backup.Storage;
using KvStore.Core;
using KvStore.Core.Backup;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Backup;

/// <summary>
/// Reads a backup file record by record, as often as needed. It stays open, so that every pass reads the same file.
/// Damage ends with an error that names the file and the place.
/// </summary>
public sealed class BackupReader : IDisposable
{
    private readonly FileStream _file;
    private BackupDecoder? _decoder;
    private ReadOnlyMemory<byte> _records;

    /// <summary>Opens a backup file, or the backup in a folder.</summary>
    /// <exception cref="BackupException">There is none.</exception>
    public BackupReader(string path)
    {
        var isFile = File.Exists(path)
            || (!Directory.Exists(path) && path.EndsWith(BackupFormat.Extension, StringComparison.Ordinal));
        FileName = isFile ? path : Path.Combine(path, BackupFormat.FileName);
        if (!File.Exists(FileName))
        {
            throw new BackupException(
                isFile ? $"there is no file {path}" : $"there is no {BackupFormat.FileName} in {path}");
        }
        _file = InputFile.Open(FileName);
    }

    internal BackupReader(FileStream file, string name) => (_file, FileName) = (file, name);

    /// <summary>The path or URL of the file.</summary>
    public string FileName { get; }

    /// <summary>The code of the function libraries that this pass has read.</summary>
    public IReadOnlyList<byte[]> Libraries => _decoder?.Libraries ?? [];

    /// <summary>The search indexes and aliases that this pass has read.</summary>
    public IReadOnlyList<byte[]> Indexes => _decoder?.Indexes ?? [];

    /// <summary>The users that this pass has read.</summary>
    public IReadOnlyList<byte[]> Users => _decoder?.Users ?? [];

    /// <summary>The settings that this pass has read.</summary>
    public IReadOnlyList<byte[]> Settings => _decoder?.Settings ?? [];

    /// <summary>The deletions that this pass has read.</summary>
    public IReadOnlyList<(byte[] Name, VersionStamp Version)> Deletions => _decoder?.Deletions ?? [];

    /// <summary>The pins that this pass has read.</summary>
    public PinTable Pins => _decoder?.Pins ?? PinTable.None;

    /// <summary>When the backup was started, in Unix milliseconds; 0 before the first pass.</summary>
    public long CreatedAtMs => _decoder?.CreatedAtMs ?? 0;

    /// <summary>Opens a backup. One in a bucket is downloaded first, with reports of the progress.</summary>
    /// <exception cref="BackupException">There is none.</exception>
    public static async Task<BackupReader> OpenAsync(string path, Action<string> report) =>
        ObjectStore.IsBucket(path) ? await BucketBackup.OpenAsync(path, report, CancellationToken.None) : new(path);

    /// <summary>Starts a pass at the first record, and returns the file's format number.</summary>
    /// <exception cref="BackupException">It is not a backup, or has an unknown format.</exception>
    public uint Rewind()
    {
        _records = default;
        try
        {
            _decoder = new BackupDecoder(_file.Length, Read);
            return _decoder.Version;
        }
        catch (FormatException error)
        {
            throw Unreadable(error);
        }
    }

    /// <summary>Reads the next record, which is valid until the next call; false at the verified end.</summary>
    /// <exception cref="BackupException">The file is damaged or cut short.</exception>
    public bool TryRead(out EntryRecord record)
    {
        record = default;
        try
        {
            if (_records.IsEmpty && !_decoder!.TryRead(out _records, out _))
                return false;
        }
        catch (FormatException error)
        {
            throw Unreadable(error);
        }
        var rest = _records.Span;
        record = EntryRecord.Read(ref rest, IncarnationId.None);
        _records = _records[^rest.Length..];
        return true;
    }

    /// <inheritdoc/>
    public void Dispose() => _file.Dispose();

    private void Read(long offset, Span<byte> destination)
    {
        _file.Position = offset;
        _file.ReadExactly(destination);
    }

    private BackupException Unreadable(FormatException error) => new($"{FileName} {error.Message}");
}
