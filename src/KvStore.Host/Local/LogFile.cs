namespace KvStore.Host.Local;

/// <summary>
/// What a node prints, beside its data. When the file has become long it gets another name, in place of the one before
/// it: a node that runs for months does not fill the disk with words. What a full disk does not take is left out.
/// </summary>
internal sealed class LogFile(string path) : IDisposable
{
    private const long MaxBytes = 16 << 20;

    private readonly Lock _turn = new();
    private StreamWriter? _writer;

    /// <summary>Writes a line; its lines come from two streams of a process.</summary>
    public void Write(string line)
    {
        lock (_turn)
        {
            try
            {
                if (_writer?.BaseStream.Length >= MaxBytes)
                    Rotate();
                _writer ??= Open();
                _writer.WriteLine(line);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                Close();
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_turn)
            Close();
    }

    private void Rotate()
    {
        Close();
        try
        {
            File.Move(path, path + ".1", overwrite: true);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // On Windows a reader can prevent it. The next line tries again.
        }
    }

    private void Close()
    {
        var writer = _writer;
        _writer = null;
        try
        {
            writer?.Dispose();
        }
        catch (IOException)
        {
            // Its last words did not fit.
        }
    }

    private StreamWriter Open()
    {
        PrivateFiles.CreateFolder(Path.GetDirectoryName(path)!);
        var file = PrivateFiles.Open(path, new() { Mode = FileMode.Append, Access = FileAccess.Write });
        return new StreamWriter(file) { AutoFlush = true };
    }
}
