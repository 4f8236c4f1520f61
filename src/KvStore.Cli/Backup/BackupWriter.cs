using System.Buffers;
using KvStore.Backup;
using KvStore.Cli.Errors;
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

    // The file to remove on failure; null once the backup is durable.
    private string? _incomplete;

    /// <summary>Begins the file in <paramref name="folder"/>, which is created if need be.</summary>
    /// <exception cref="FailedException">There is a backup already.</exception>
    public BackupWriter(string folder, long createdAtMs)
    {
        _path = Path.Combine(folder, BackupFormat.FileName);
        if (File.Exists(_path))
            throw Exists();
        FileSync.CreateFolder(folder);
        // The file stays open while it is renamed or deleted, so that a second backup cannot truncate it. Windows
        // allows that only with FileShare.Delete; on Unix only FileShare.None keeps other writers out.
        var share = OperatingSystem.IsWindows() ? FileShare.Delete : FileShare.None;
        _incomplete = _path + ".tmp";
        _file = new FileStream(_incomplete, FileMode.Create, FileAccess.Write, share, bufferSize: 0);
        _encoder = new BackupEncoder(_encoded, createdAtMs);
    }

    /// <summary>Where the backup will be.</summary>
    public string FileName => _path;

    /// <summary>How long the file is.</summary>
    public long Length => _encoder.Length;

    /// <summary>Writes a block of <paramref name="count"/> records.</summary>
    public void Write(ReadOnlySpan<byte> records, int count)
    {
        _encoder.AddBlock(records, count);
        Drain();
    }

    /// <summary>Writes a page, and counts its keys.</summary>
    public void Write(ExportPage page, KeyCounter keys)
    {
        Write(page.Records.Span, page.Count);
        page.AddTo(keys);
    }

    /// <summary>Adds the code of a function library.</summary>
    public void AddLibrary(ReadOnlySpan<byte> code) => _encoder.AddLibrary(code);

    /// <summary>The current end, for <see cref="Rewind"/>.</summary>
    public BackupMark Mark()
    {
        var mark = _encoder.Mark();
        Drain();
        return mark;
    }

    /// <summary>Removes what was written after a mark.</summary>
    public void Rewind(BackupMark mark)
    {
        _encoder.Rewind(mark);
        _file.SetLength(mark.Length);
    }

    /// <summary>Ends the file and gives it its name.</summary>
    /// <exception cref="FailedException">There is a backup already, which was not there before.</exception>
    public void Complete()
    {
        _encoder.Complete();
        Drain();
        FileSync.SyncFile(_file.SafeFileHandle, _file.Name);
        if (File.Exists(_path))
            throw Exists();
        File.Move(_file.Name, _path, overwrite: false);
        _incomplete = _path;
        FileSync.SyncFolderOf(_path);
        _incomplete = null;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_incomplete is not null)
            File.Delete(_incomplete);
        _file.Dispose();
    }

    private void Drain()
    {
        _file.Write(_encoded.WrittenSpan);
        _encoded.ResetWrittenCount();
    }

    private FailedException Exists() => new($"{_path} already exists: choose another folder, or remove it");
}
