using KvStore.Migration.Errors;

namespace KvStore.Cli.Export;

/// <summary>A new file that gets its name only when it is complete and on disk. Otherwise it is removed.</summary>
internal sealed class ExportFile : IDisposable
{
    private readonly string _path;
    private readonly FileStream _file;

    /// <summary>Starts the file under a temporary name.</summary>
    /// <exception cref="FailedException">The file exists, or its folder does not.</exception>
    public ExportFile(string path)
    {
        _path = path;
        CheckAbsent();
        if (Path.GetDirectoryName(path) is { Length: > 0 } folder && !Directory.Exists(folder))
            throw new FailedException($"{PasswordMask.Apply(folder)}: no such folder");
        var temporary = $"{path}.{Guid.NewGuid().ToString("N")[..8]}.tmp";
        _file = PrivateFiles.Open(
            temporary,
            new() { Mode = FileMode.CreateNew, Access = FileAccess.Write, Share = FileShare.Delete, BufferSize = 0 });
    }

    public Stream Stream => _file;

    public void Complete()
    {
        FileSync.SyncFile(_file.SafeFileHandle, _file.Name);
        CheckAbsent();
        File.Move(_file.Name, _path, overwrite: false);
        FileSync.SyncFolderOf(_path);
    }

    /// <summary>Removes the file unless it is complete. Any thread may call it.</summary>
    public void Discard() => File.Delete(_file.Name);

    /// <inheritdoc/>
    public void Dispose()
    {
        Discard();
        _file.Dispose();
    }

    private void CheckAbsent()
    {
        if (Path.Exists(_path))
            throw new FailedException($"{_path} already exists: choose another name, or remove it");
    }
}
