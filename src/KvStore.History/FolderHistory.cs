using KvStore.Core.Log;

namespace KvStore.History;

/// <summary>The files in a stopped node's data folder. It takes no lock and changes nothing.</summary>
/// <param name="folder">The node's own folder, which has its log.</param>
public sealed class FolderHistory(string folder) : IHistorySource
{
    private readonly string[] _folders = [folder, Path.Combine(folder, LogFormat.HistoryFolder)];

    /// <inheritdoc/>
    public string Name => folder;

    /// <inheritdoc/>
    /// <exception cref="DirectoryNotFoundException">The folder does not exist.</exception>
    public Task<IReadOnlyList<HistoryFile>> ListAsync(CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<HistoryFile>>(
        [
            .. _folders.Where(path => path == folder || Directory.Exists(path))
                .SelectMany(static path => new DirectoryInfo(path).EnumerateFiles())
                .Where(static file => LogFormat.HasRecords(file.Name) && file.Exists)
                .Select(static file => new HistoryFile(file.Name, file.Length))
                .DistinctBy(static file => file.Name, StringComparer.Ordinal)
                .OrderBy(static file => file.Name, StringComparer.Ordinal),
        ]);

    /// <inheritdoc/>
    public async ValueTask<int> ReadAsync(string file, long offset, Memory<byte> buffer, CancellationToken cancellation)
    {
        var path = _folders.Select(parent => Path.Combine(parent, file)).FirstOrDefault(File.Exists);
        if (path is null || !LogFormat.HasRecords(file))
            throw new FileNotFoundException($"{file} is not in the history of {folder}.", file);
        using var handle = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
        return await RandomAccess.ReadAsync(handle, buffer, offset, cancellation).ConfigureAwait(false);
    }
}
