using System.Buffers;
using KvStore.Core.Backup;

namespace KvStore.Cli.Backup;

/// <summary>
/// Writes a backup beside where it belongs, and moves it there when all of it is on disk: under its own name there is a
/// whole backup or none. One that is not completed is removed.
/// </summary>
internal sealed class BackupWriter : IDisposable
{
    private readonly string _path;
    private readonly FileStream _file;
    private readonly ArrayBufferWriter<byte> _encoded = new();
    private readonly BackupEncoder _encoder;
    private bool _isComplete;

    /// <summary>Begins the file in <paramref name="folder"/>, which is created if need be.</summary>
    /// <exception cref="FailedException">There is a backup already.</exception>
    public BackupWriter(string folder, long createdAtMs)
    {
        _path = Path.Combine(folder, BackupFormat.FileName);
        if (File.Exists(_path))
            throw Exists();
        Directory.CreateDirectory(folder);
        _file = new FileStream(_path + ".tmp", FileMode.Create, FileAccess.Write, FileShare.None);
        _encoder = new BackupEncoder(_encoded, createdAtMs);
    }

    /// <summary>Where the backup will be.</summary>
    public string FileName => _path;

    /// <summary>How many entries were written.</summary>
    public long Entries => _encoder.Entries;

    /// <summary>How long the file is.</summary>
    public long Length => _encoder.Length;

    /// <summary>Writes a block of <paramref name="count"/> records.</summary>
    public void Write(ReadOnlySpan<byte> records, int count)
    {
        _encoder.AddBlock(records, count);
        Drain();
    }

    /// <summary>Ends the file and gives it its name.</summary>
    /// <exception cref="FailedException">There is a backup already, which was not there before.</exception>
    public void Complete()
    {
        _encoder.Complete();
        Drain();
        _file.Flush(flushToDisk: true);
        if (File.Exists(_path))
            throw Exists();
        File.Move(_file.Name, _path, overwrite: false);
        _isComplete = true;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (!_isComplete)
            File.Delete(_file.Name);
        _file.Dispose();
    }

    private void Drain()
    {
        _file.Write(_encoded.WrittenSpan);
        _encoded.ResetWrittenCount();
    }

    private FailedException Exists() => new($"{_path} is there already: choose another folder, or remove it");
}
