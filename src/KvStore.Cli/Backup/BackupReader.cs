using KvStore.Core.Backup;

namespace KvStore.Cli.Backup;

/// <summary>Reads a backup file block by block. Damage ends with an error that names the file and the place.</summary>
internal sealed class BackupReader : IDisposable
{
    private readonly string _path;
    private readonly FileStream _file;
    private readonly BackupDecoder _decoder;

    /// <summary>Opens the backup in <paramref name="folder"/>.</summary>
    /// <exception cref="FailedException">There is none, or it is no backup, or one of another version.</exception>
    public BackupReader(string folder)
    {
        _path = Path.Combine(folder, BackupFormat.FileName);
        if (!File.Exists(_path))
            throw new FailedException($"there is no {BackupFormat.FileName} in {folder}");
        _file = new FileStream(_path, FileMode.Open, FileAccess.Read, FileShare.Read, bufferSize: 1 << 16);
        try
        {
            _decoder = new BackupDecoder(_file.Length, Read);
        }
        catch (FormatException error)
        {
            _file.Dispose();
            throw Unreadable(error);
        }
    }

    /// <summary>How many entries were read.</summary>
    public long Entries => _decoder.Entries;

    /// <inheritdoc cref="BackupDecoder.TryRead"/>
    /// <exception cref="FailedException">The file is damaged or cut short.</exception>
    public bool TryRead(out ReadOnlyMemory<byte> records, out int count)
    {
        try
        {
            return _decoder.TryRead(out records, out count);
        }
        catch (FormatException error)
        {
            throw Unreadable(error);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _file.Dispose();

    private void Read(long offset, Span<byte> destination)
    {
        _file.Position = offset;
        _file.ReadExactly(destination);
    }

    private FailedException Unreadable(FormatException error) => new($"{_path} {error.Message}");
}
